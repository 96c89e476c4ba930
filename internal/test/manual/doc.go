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
// # Figures
//
// Each file in testdata/figures lists simulations, and the passages that quote their results:
//
//	page docs/internals/validation.md
//	$ zeph experiment osdi-latency --vary cluster.size=1,3 --seeds 1-3 --out osdi-latency
//	> | one replica | 13 ms | {{mean "write_mean_ms" "1" | n 0}} ms |
//
// A command after "$" must be on the page, and one after "$?" is only described there. "cd" sets its directory. In a
// passage, each template action computes one number from the last command's JSON (see figureFuncs), and "…" skips text
// within a table cell. A command that starts with "go test" has no JSON, so the function "printed" finds numbers in its
// output. A line such as "needs osdmaptool:ceph-base" names a program that the file requires, and its Debian package.
//
// After a change to the simulator or a core, this rewrites the numbers, but not what the text concludes from them:
//
//	go test ./internal/test/manual -run 'TestFigures$' -timeout 1h -update-figures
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
