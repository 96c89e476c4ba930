package mon

import (
	"fmt"

	"zeph/pkg/wire"
)

// CheckChange returns an error if a command cannot change any cluster, whatever its state: the command or one of its
// arguments is unknown, it names a setting or a flag that does not exist, or it only reads.
func CheckChange(cmd *wire.Command) error {
	c, ok := commands[cmd.Name]
	if !ok {
		return unknownCommand(cmd.Name)
	}
	if err := c.check(cmd); err != nil {
		return err
	}
	if c.query != nil {
		return fmt.Errorf("%s only reads, so it changes nothing", cmd.Name)
	}
	var err error
	a := args{cmd: cmd}
	switch cmd.Name {
	case "config set":
		_, err = checkSetting(a.text("name"), a.text("value"))
	case "config rm":
		if _, ok := settingNamed(a.text("name")); !ok {
			err = unknownSetting(a.text("name"))
		}
	case "flag set", "flag unset":
		_, err = a.flag()
	}
	return err
}

func unknownCommand(name string) *wire.Error {
	return wire.Denied.Errorf("command %q: the monitors have no such command%s", name, likelyCommands(name))
}

func unknownSetting(name string) error {
	return notFound("setting %q does not exist; zeph config ls lists the settings", name)
}
