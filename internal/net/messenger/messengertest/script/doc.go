// Package script runs short scripts that specify messenger behavior. Package messengertest runs the scripts against
// real messengers. A simulated messenger can also run them by implementing World.
//
//	A call that is outstanding when its peer is killed fails with a reset.
//
//	> start a; start b
//	> a call b 1 hold          # b does not reply
//	> b sees request 1
//	> kill b
//	> a sees call 1 reset, reset b
//
// The notation is the same as in zeph/internal/test/script, except that commands have no expected output. Real
// messengers run concurrently and their events have no fixed order, so a script instead states which events it waits
// for.
//
// A command consists of statements separated by semicolons. # starts a comment. Each message has an id, which is used
// only once in a script. A range such as 1..500 stands for consecutive messages. The incarnations of node b are b@1,
// b@2 and so on, and b alone is the newest one. CLASS is control, data (the default), bulk or heartbeat. ENDPOINT is a
// class, hints or reports.
//
// Statements about the script and its nodes:
//
//	needs FEATURE…                  skip the script in worlds without these features
//	limits [CLASS] KEY=VALUE…       for nodes that are started later: see Limits
//	start N [as=M] [client] [nohandler]
//	                                start a new incarnation on the previous one's endpoints; as=M: with M's
//	                                entity and gid; client: it does not listen; nohandler: it has no handler
//	kill N                          stop the node as if its process had been killed
//	close N                         close the node's messenger
//	stall N [ENDPOINT]              stop all its connections, or those of one endpoint; they stay open
//	resume N [ENDPOINT]             let them continue
//	block N M, unblock N M          let N's attempts to dial M time out, or succeed again
//	cut N M [CLASS]                 close the connections between two nodes; both nodes keep running
//
// The following statements make node N perform an action. size=BYTES is the length of the whole message, and bulk=BYTES
// is the length of its bulk data:
//
//	N link M [CLASS]                create a link to M
//	N wake M [CLASS]                let the link dial immediately
//	N drop M [CLASS]                reset the link's session
//	N unlink M [CLASS]              close the link
//	N send M IDS [CLASS]            send one-way messages over the link
//	N push M IDS [CLASS]            send one-way messages over the session that M dialled
//	N call M IDS [CLASS] [hold]     send requests; hold: M replies later. timeout=D or context=D: give up after D;
//	                                expect=BYTES: maximum bulk in the reply; odd=type, class or field: M does not
//	                                understand the request
//	N answer IDS, N fail IDS CODE   reply to requests that were sent with hold
//	N hold, N release               keep all messages that arrive from now on, or release them
//	N subscribe M TYPE…             subscribe to M's hints
//	N publish IDS [TYPE]            publish hints
//	N report M IDS                  send reports
//
// The following statements wait for an event or a condition:
//
//	N sees EVENT, EVENT and EVENT   events: those before a comma come first; "and" joins events in any order
//	N holds COUNT                   N keeps this number of messages
//	N subscribers COUNT             this number of peers subscribes to N's hints
//	N dropped COUNT                 N has dropped this number of reports
//	N sent                          N has nothing queued
//	N idle                          N has nothing queued, holds no message and has no outstanding call
//	settle                          nothing more happens unless time passes; worlds on the wall clock skip this.
//	                                Use it before a check that something has not happened
//
// A script can wait for the following events:
//
//	note 1, request 1, hint 1, report 1          N received a message; bulk=BYTES follows if it has bulk
//	call 1 answered                              N received the reply; bulk=BYTES may follow
//	call 1 failed CODE                           the peer replied with an error
//	call 1 reset|down|full|deadline|closed|too large   N's own messenger failed the call
//	send 1 down|full|closed|too large            N's own messenger rejected a message; also for push and report
//	up b, reset b [ENDPOINT]                     a session opened, or closed
//	unreachable b [ENDPOINT]                     dialling failed
//	some hints 1..9                              a subset of them, in order: at least one is missing, but not the last
//
// A script must expect every event except "up" and "unreachable", and must list each session's events in the order in
// which they happen. A script therefore shows everything that happens. The log also checks rules that apply to all
// scripts: no message arrives twice, each call completes only once, and no message arrives before its session's "up"
// event or after its "reset" event.
package script
