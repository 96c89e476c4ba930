package s3daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"zeph/internal/run/daemon"
	"zeph/internal/text/textfile"
)

// ofMinIO maps each flag to the equivalent environment variables of MinIO and its container images. If several are set,
// the first one listed takes precedence.
var ofMinIO = map[string][]string{
	"access-key":  {"MINIO_ROOT_USER", "MINIO_ACCESS_KEY"},
	"secret-key":  {"MINIO_ROOT_PASSWORD", "MINIO_SECRET_KEY"},
	"buckets":     {"MINIO_DEFAULT_BUCKETS"},
	"region":      {"MINIO_SITE_REGION", "MINIO_REGION", "MINIO_REGION_NAME"},
	"domain":      {"MINIO_DOMAIN"},
	"cors-origin": {"MINIO_API_CORS_ALLOW_ORIGIN"},
	"listen":      {"MINIO_ADDRESS"},
}

// useEnvironment makes a command take the values of unset flags from the environment. For example, --access-key comes
// from ZEPH_S3_ACCESS_KEY or MinIO's equivalent. If the same variable with the suffix _FILE is set, the value is read
// from the file that it names.
func useEnvironment(cmd *cobra.Command) {
	cmd.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		var errs []error
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if f.Changed || f.Name == "help" {
				return
			}
			for _, name := range variablesOf(f) {
				value, err := variable(name)
				if err == nil && value != "" {
					err = cmd.Flags().Set(f.Name, value)
				}
				if err != nil {
					errs = append(errs, fmt.Errorf("%s: %w", name, err))
				}
				if f.Changed {
					return
				}
			}
		})
		err := errors.Join(errs...)
		if errors.As(err, new(*fs.PathError)) && os.Getenv("NOTIFY_SOCKET") != "" {
			return err // a secret's file may appear later, so let systemd try again
		}
		return daemon.Usage(err)
	}
}

// variablesOf returns the environment variables that set a flag.
func variablesOf(f *pflag.Flag) []string {
	return append([]string{"ZEPH_S3_" + strings.ToUpper(strings.ReplaceAll(f.Name, "-", "_"))}, ofMinIO[f.Name]...)
}

// unknownVariables returns the names of environment variables that look like gateway settings but match no flag. They
// are not treated as errors, because Docker Compose files and Kubernetes services define unrelated variables with the
// same prefixes.
func unknownVariables(flags *pflag.FlagSet, environ []string) []string {
	var known, unknown []string
	flags.VisitAll(func(f *pflag.Flag) { known = append(known, variablesOf(f)...) })
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		ours := strings.HasPrefix(name, "ZEPH_S3_") || strings.HasPrefix(name, "MINIO_")
		if ours && value != "" && !slices.Contains(known, strings.TrimSuffix(name, "_FILE")) {
			unknown = append(unknown, name)
		}
	}
	return unknown
}

// variable returns the value of the environment variable NAME, or the line read from the file named by NAME_FILE, or ""
// if neither is set.
func variable(name string) (string, error) {
	if value := os.Getenv(name); value != "" {
		return value, nil
	}
	path := os.Getenv(name + "_FILE")
	if path == "" {
		return "", nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	value := textfile.Value(text)
	if value == "" || strings.ContainsAny(value, "\r\n") {
		return "", fmt.Errorf("%s must contain exactly one line", path)
	}
	return value, nil
}
