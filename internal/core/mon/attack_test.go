package mon

import "testing"

// These tests run scripts that show how the monitors handle known attacks.

func TestCommandsNeedCaps(t *testing.T) { check(t, "testdata/h41_commands.txt") }

func TestBootstrapKeyCannotTakeOverOSD(t *testing.T) { check(t, "testdata/h41_commands.txt") }

func TestOnlyClusterKeyAuthenticatesMonitor(t *testing.T) { check(t, "testdata/h42_false_monitor.txt") }

func TestInvalidCapsAreRejected(t *testing.T) { check(t, "testdata/auth_keys.txt") }

func TestRequestsWithoutKeyAreRejected(t *testing.T) { check(t, "testdata/keys_demanded.txt") }

func TestTicketsAreRevoked(t *testing.T) { check(t, "testdata/auth_tickets.txt") }

func TestRequiringKeysLocksNobodyOut(t *testing.T) { check(t, "testdata/h43_keys_while_running.txt") }

func TestLaggingMonitorDefersToLeadersCaps(t *testing.T) { check(t, "testdata/old_caps.txt") }

func TestRejectionsAreLoggedAtLimitedRate(t *testing.T) { check(t, "testdata/many_refusals.txt") }
