package cmdline

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"zeph/internal/text/shell"
)

var (
	// A scheme or a host needs two characters, because one is a drive letter.
	urlStart  = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+.-]+://`)
	hostStart = regexp.MustCompile(`^([^/\\:@]+@[\w.-]+|\w[\w.-]+|([^/\\:@]+@)?\[[0-9A-Fa-f:.]+\]):`)
	timeStart = regexp.MustCompile(`^[^:@]*\d:[0-5]\d(\D|$)`) // as in backup-2026-01-31T12:30.tar
)

// CheckLocal returns a usage error if a local path looks like a URL, or like scp's HOST:PATH. A user who writes one
// expects the data to reach another machine.
func CheckLocal(cmd *cobra.Command, path string) error {
	var looks, how string
	switch {
	case urlStart.MatchString(path):
		looks, how = "a URL", "use a local path, and copy to or from there with a tool such as rclone or aws s3"
	case hostStart.MatchString(path) && !timeStart.MatchString(path):
		looks, how = "a path on another host", "mount that directory, or use a local one and copy it with rsync or scp"
	default:
		return nil
	}
	err := Usagef(cmd, "%s looks like %s, but only a local path works here", shell.Quote(path), looks)
	return WithAdvice(err, "%s; if you do mean a local path: %s", how, shell.Quote("./"+path))
}

// CheckTarget returns a usage error if an argument that names a pool or an object is a URL.
func CheckTarget(cmd *cobra.Command, target string) error {
	if !urlStart.MatchString(target) {
		return nil
	}
	err := Usagef(cmd, "%s is a URL, but this command works on pools, such as demo or demo/cat.jpg", shell.Quote(target))
	rest, isS3 := strings.CutPrefix(target, "s3://")
	if !isS3 {
		return WithAdvice(err, "list the pools: zeph pool ls")
	}
	bucket, _, _ := strings.Cut(rest, "/")
	return WithAdvice(err, "a bucket needs an S3 client and the gateway's address; to list it: aws --endpoint-url URL s3 ls %s",
		shell.Quote("s3://"+bucket))
}

// CheckPaths applies CheckLocal and CheckTarget to the arguments and flags of a command that has been parsed. It knows
// them by the placeholders in the command's help, such as FILE, DIR and POOL/NAME.
func CheckPaths(cmd *cobra.Command, args []string) (err error) {
	check := func(placeholder, value string) {
		switch kinds := strings.Split(strings.Trim(placeholder, "[]."), "|"); {
		case slices.Contains(kinds, "FILE"), slices.Contains(kinds, "DIR"), kinds[0] == "GENERATION":
			err = cmp.Or(err, CheckLocal(cmd, value))
		case strings.HasPrefix(kinds[0], "POOL"):
			err = cmp.Or(err, CheckTarget(cmd, value))
		}
	}
	placeholders := placeholdersOf(cmd)
	for i, arg := range args {
		if last := len(placeholders) - 1; i <= last {
			check(placeholders[i], arg)
		} else if last >= 0 && strings.Contains(placeholders[last], "...") {
			check(placeholders[last], arg)
		}
	}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		placeholder, _ := pflag.UnquoteUsage(f)
		check(placeholder, f.Value.String())
	})
	return err
}

// placeholdersOf returns the words of a command's usage line that stand for its arguments.
func placeholdersOf(cmd *cobra.Command) (placeholders []string) {
	words := strings.Fields(cmd.Use)
	for i := 1; i < len(words) && !strings.HasPrefix(words[i], "[-"); i++ {
		if strings.HasPrefix(words[i], "--") {
			i++ // the flag's value
		} else {
			placeholders = append(placeholders, words[i])
		}
	}
	return placeholders
}
