package mon

import "testing"

// These tests run scripts that show how the monitors handle known attacks. The number in a test's name identifies the
// attack, and is the same in every package.

func TestAttack17_CommandsWithoutCaps(t *testing.T) { check(t, "testdata/h41_commands.txt") }

func TestAttack18_BootstrapKey(t *testing.T) { check(t, "testdata/h41_commands.txt") }

func TestAttack19_FalseMonitor(t *testing.T) { check(t, "testdata/h42_false_monitor.txt") }

func TestAttack20_InvalidCaps(t *testing.T) { check(t, "testdata/auth_keys.txt") }

func TestAttack21_OSDWithoutKey(t *testing.T) { check(t, "testdata/keys_demanded.txt") }

func TestAttack24_WithdrawnTickets(t *testing.T) { check(t, "testdata/auth_tickets.txt") }

func TestAttack26_NobodyIsLockedOut(t *testing.T) { check(t, "testdata/h43_keys_while_running.txt") }

func TestAttack27_MonitorWithOldCaps(t *testing.T) { check(t, "testdata/old_caps.txt") }

func TestAttack37_ManyRefusals(t *testing.T) { check(t, "testdata/many_refusals.txt") }
