// Package script runs short scripts that describe what messengers must do. Package messengertest runs them with
// real messengers. A model of messengers can run them, too, if it implements World.
//
//	A call that is open when its peer is killed ends with a reset.
//
//	> start a; start b
//	> a call b 1 hold          # b does not answer
//	> b sees request 1
//	> kill b
//	> a sees call 1 reset, reset b
//
// The notation is that of zeph/internal/script. But commands have no output, because real messengers run concurrently,
// and their events have no fixed order. A script states what it waits for instead.
//
// A command has statements, separated by semicolons. # begins a comment. Each message has an id, which is used only
// once in a script. A range such as 1..500 stands for one message after the other. The runs of node b are b@1, b@2
// and so on, and b alone is the newest one. CLASS is control, data (the default), bulk or heartbeat. ENDPOINT is a
// class, hints or reports.
//
// Statements about the script and its nodes:
//
//	needs FEATURE…                  skip the script in worlds without these features
//	limits [CLASS] KEY=VALUE…       for nodes that are started later: see Limits
//	start N [as=M] [client] [nohandler]
//	                                start a new run, at the endpoints of the previous one; as=M: with M's
//	                                entity and gid; client: it does not listen; nohandler: it has no handler
//	kill N                          end the node as if its process was killed
//	close N                         close the node's messenger
//	stall N [ENDPOINT]              stop all its connections, or those of one endpoint; they stay open
//	resume N [ENDPOINT]             let them continue
//	block N M, unblock N M          let N's attempts to dial M time out, or succeed again
//	cut N M [CLASS]                 close the connections between two nodes; both nodes go on
//
// Statements that let a node N do something. size=BYTES is the length of the whole message, bulk=BYTES that of its
// bulk:
//
//	N link M [CLASS]                make a link to M
//	N wake M [CLASS]                let the link dial at once
//	N drop M [CLASS]                reset the link's session
//	N unlink M [CLASS]              close the link
//	N send M IDS [CLASS]            send one-way messages over the link
//	N push M IDS [CLASS]            send one-way messages over the session that M dialled
//	N call M IDS [CLASS] [hold]     send requests; hold: M answers later. timeout=D or context=D: give up after D;
//	                                expect=BYTES: most bulk in the answer; odd=type, class or field: M does not
//	                                understand the request
//	N answer IDS, N fail IDS CODE   answer requests that were sent with hold
//	N hold, N release               keep all messages that arrive from now on, or release them
//	N subscribe M TYPE…             subscribe to M's hints
//	N publish IDS [TYPE]            publish hints
//	N report M IDS                  send reports
//
// Statements that wait for something:
//
//	N sees EVENT, EVENT and EVENT   events: those before a comma come first; "and" joins events in any order
//	N holds COUNT                   N keeps this number of messages
//	N subscribers COUNT             this number of peers subscribes to N's hints
//	N dropped COUNT                 N has dropped this number of reports
//	N sent                          N has nothing queued
//	N idle                          N has nothing queued, holds no message and has no open call
//	settle                          nothing more happens unless time passes; worlds on the wall clock skip this.
//	                                It stands before a check that something has not happened
//
// The events:
//
//	note 1, request 1, hint 1, report 1          N received a message; bulk=BYTES follows if it has bulk
//	call 1 answered                              N received the answer; bulk=BYTES may follow
//	call 1 failed CODE                           the peer answered with an error
//	call 1 reset|down|full|deadline|closed|too large   N's own messenger ended the call
//	send 1 down|full|closed|too large            N's own messenger refused a message; also for push and report
//	up b, reset b [ENDPOINT]                     a session began, or ended
//	unreachable b [ENDPOINT]                     dialling failed
//	some hints 1..9                              a part of them in order: at least one is missing, but not the last
//
// A script must expect every event, except up and unreachable, in the order in which the events of a session happen.
// So a script shows everything that happens. The log also checks rules that apply to all scripts: no message arrives
// twice, a call ends once, and no message of a session arrives before its up or after its reset.
package script
