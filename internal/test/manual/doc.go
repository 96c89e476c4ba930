// Package manual tests the repository's Markdown files. Every link, file, function and command that they mention must
// exist, and every block in the user's guide (the README and docs/start, use, operate and experiment) must work as
// typed.
//
// # Blocks
//
// Each fenced block in the guide names its language. A "text" block is output or a picture. A "console" block is a
// transcript, whose output TestTranscripts compares. Every other block must be used by a walk, or be listed with a
// reason in notRun. No page may have a comment among its commands, because an interactive zsh has no comments.
//
// # Walks
//
// A walk is a bash script in testdata/walks that plays a reader: it types the blocks of one or more pages, does what
// the prose between them asks for, and checks the effects that the pages promise.
//
//	# needs: aws:awscli
//	installed
//	zeph lab up
//	store demo
//	block docs/use/erasure.md 'zeph pool create archive'
//	says 'erasure' zeph pool ls
//	stored demo
//
// A block is identified by its page and by a part of its text that no other block on that page has, or else by its
// whole text. testdata/reader.sh describes the functions that a walk can use. The "needs" line lists programs with
// their Debian packages, or variables ($NAME) that must be set. "# limit: 30m" raises the time limit.
//
// Each walk runs as root on a machine of its own (testdata/machine.sh), which has private processes, a host name, and a
// network with only loopback. Its changes to the system directories and to the checkout are discarded. A page's ports,
// addresses and paths therefore work unchanged, and a walk does not have to clean up. It starts in the checkout, which
// has no bin and dist directories, as after a clone. To run one:
//
//	go test ./internal/test/manual -run TestWalks/quick-start -v
package manual
