# The scripts of zeph learn why. main.go describes the keys, and actions.go the actions. After a change: make lessons
#
# A caption's "at" is part of a step as bin/lessons -show prints it. Leave out epochs and versions, so that captions
# survive changes to the protocol.

- name: ack
  rule: Acknowledge a write only when every replica has it.
  setup: Three OSDs hold the object doc, which contains "old". osd.0 is the primary.
  moral: >-
    Any replica may become the next primary, so an acknowledgement is safe only when all of them have the write. Waiting
    costs one round trip.
  osds: 3
  size: 3
  without: {title: the primary acknowledges once its own disk has the write, bug: ack-local, min_size: 2}
  with: {title: the primary waits for all replicas, min_size: 2}
  before: [write alice old]
  scenes:
    - do: [cut osd.0 osd.1 osd.2]
      both:
        - {at: partitioned, say: The primary loses contact with its replicas. Nobody has noticed yet.}
    - do: [write alice new]
      both:
        - {at: alice > osd.0, say: 'Alice overwrites doc with "new".'}
        - {at: osd.0 x osd.2, say: 'osd.0 stores the write and passes it on, but it reaches neither replica.'}
      without:
        - {at: "osd.0 > alice: ok", say: 'osd.0 tells Alice that the write is safe, although only one disk has it.'}
    - do: [kill osd.0, wait]
      both:
        - {at: crash, say: The primary crashes.}
        - {at: osd.0 is down, say: 'The monitor marks it down in a new map, which makes osd.1 the primary.'}
      without:
        - {at: is active on, mark: write lost, say: 'osd.1 and osd.2 continue from the last version that they know. Alice has her acknowledgement, so she will not send the write again.'}
      with:
        - {at: resend, say: 'Alice has no acknowledgement, so she sends the write to the new primary.'}
        - {at: "osd.1 > alice: ok", say: She gets her acknowledgement once both remaining OSDs have the write.}
    - do: [read bob]
      without:
        - {at: '> bob: "old"', mark: wrong result, say: 'Bob reads "old". An acknowledged write has vanished after a single crash.'}
      with:
        - {at: '> bob: "new"', say: 'Bob reads "new".'}

- name: min-size
  rule: Accept writes only while at least two replicas are up.
  setup: Three OSDs hold the object doc, which contains "old". osd.0 is the primary.
  moral: >-
    A write is only as safe as the number of disks that had it when it was acknowledged. With min_size 1, a pool of three
    replicas can lose data to the failure of one disk. min_size 2 gives up availability instead.
  osds: 3
  size: 3
  without: {title: min_size is 1, min_size: 1}
  with: {title: min_size is 2, min_size: 2}
  before: [write alice old]
  scenes:
    - do: [kill osd.2, wait]
      both:
        - {at: is active on, say: 'osd.2 has crashed, and the PG continues on the other two.'}
    - do: [kill osd.1, wait]
      both:
        - {at: crash, say: 'osd.1 crashes too. Both of these disks are intact.'}
      without:
        - {at: is active on, say: 'One OSD is enough, so the PG stays available.'}
      with:
        - {at: is peered, say: 'One OSD is too few. The PG is only "peered", which means that it serves nobody.'}
    - do: [write alice new]
      both:
        - {at: alice > osd.0, say: 'Alice overwrites doc with "new".'}
      without:
        - {at: "osd.0 > alice: ok", say: 'Every replica that is up has the write, so osd.0 acknowledges it.'}
    - do: [destroy osd.0]
      without:
        - {at: destroyed, mark: last copy lost, say: The only disk with Alice's write fails.}
      with:
        - {at: destroyed, say: 'The same disk fails. Alice is still waiting, and still has her data.'}
    - do: [start osd.1, wait, start osd.2, wait]
      without:
        - {at: "osd.1: pg 1.0 is down", say: 'osd.1 returns. It knows that osd.0 may have accepted writes, so it waits for osd.0.'}
      with:
        - {at: resend, say: 'osd.1 returns, and Alice resends to it. A crash can cost an OSD the end of its log, so it waits for osd.0.'}
    - do: [lost osd.0, wait]
      both:
        - {at: operator, say: 'osd.0 will never return, so an operator declares it lost.'}
      with:
        - {at: "osd.1 > alice: ok", say: Alice gets her acknowledgement when two disks have the write.}
    - do: [read bob]
      without:
        - {at: '> bob: "old"', mark: wrong result, say: 'Bob reads "old". The acknowledged write is gone.'}
      with:
        - {at: '> bob: "new"', say: 'Bob reads "new". Alice had to wait, but nothing was lost.'}

- name: lease
  rule: Serve reads only while holding a lease from the replicas.
  setup: Three OSDs hold the object doc, which contains "old". osd.0 is the primary.
  moral: >-
    A read involves no replica, so nothing tells a primary that it has been replaced. A lease does: it expires unless the
    replicas renew it, and a new primary waits until the old one's lease has expired.
  osds: 3
  size: 3
  without: {title: an OSD serves reads as long as it believes that it is the primary, bug: lease-unchecked, min_size: 2}
  with: {title: a primary without a lease makes reads wait, min_size: 2}
  before: [write alice old, read bob]
  scenes:
    - do: [cut osd.0 alice mon.a osd.1 osd.2, cut bob mon.a osd.1 osd.2, wait]
      both:
        - {at: "bob: partitioned", say: 'The network splits. Bob and osd.0 are on one side, and everybody else is on the other.'}
        - {at: osd.0 is down, say: 'The monitor marks osd.0 down. The new map reaches neither osd.0 nor Bob.'}
        - {at: "osd.1: pg 1.0 is active on", say: 'osd.1 takes over. Now two OSDs believe that they are the primary.'}
    - do: [write alice new]
      both:
        - {at: alice > osd.1, say: 'Alice writes "new" through the new primary.'}
      without:
        - {at: "osd.1 > alice: ok", mark: osd.0 is stale, say: 'The write is complete, but osd.0 still has "old" and is willing to serve it.'}
      with:
        - {at: "osd.1 > alice: ok", say: 'The write is complete. osd.0 still has "old", but its lease has expired.'}
    - do: [read bob]
      both:
        - {at: bob > osd.0, say: 'Later, Bob asks the primary of his outdated map.'}
      without:
        - {at: '> bob: "old"', mark: wrong result, say: Bob reads a value that was overwritten before he asked.}
    - do: [heal bob, wait]
      with:
        - {at: "bob: reconnected", say: 'osd.0 cannot renew its lease, so the read waits until Bob is reconnected.'}
        - {at: '> bob: "new"', say: 'Bob gets the new map, asks osd.1, and reads "new".'}

- name: past-intervals
  rule: Before serving, hear from every earlier set of OSDs that may have accepted writes.
  setup: The pool has two replicas and four OSDs. The PG is on osd.0 and osd.1.
  moral: >-
    An interval is a period in which the same OSDs serve a PG. The current OSDs may have nothing in common with those
    that accepted the last write, so their agreement proves nothing. The old maps say whom else to ask.
  osds: 4
  size: 2
  without: {title: a new primary asks only the current OSDs, bug: no-prior, min_size: 2}
  with: {title: a new primary also asks the OSDs of past intervals, min_size: 2}
  scenes:
    - do: [write alice new]
      both:
        - {at: "osd.0 > alice: ok", say: 'Alice creates doc. Both replicas store it, and she gets her acknowledgement.'}
    - do: [stop osd.1, wait, stop osd.0, wait]
      both:
        - {at: "osd.0: exit", say: Both OSDs are shut down for maintenance. Their disks are intact.}
    - do: [out osd.1, out osd.0, wait]
      both:
        - {at: osd out osd.1, say: 'They are marked out, as the monitor would do after a delay. CRUSH moves the PG to two empty OSDs.'}
      without:
        - {at: "osd.2 > osd.3: pg notify", say: 'The new primary asks osd.2, whose log is as empty as its own.'}
        - {at: is active on, mark: history lost, say: 'They agree, so the PG starts over with an empty log.'}
      with:
        - {at: "osd.3: pg 1.0 is down", say: 'The old maps show that osd.0 and osd.1 may have accepted writes. Neither replies, so the PG is down.'}
    - do: [read bob]
      without:
        - {at: "> bob: not found", mark: wrong result, say: Bob is told that doc does not exist.}
      with:
        - {at: bob > osd.3, say: Bob's read waits.}
    - do: [start osd.0, wait]
      without:
        - {at: removing stray, say: 'osd.0 returns with the data. The PG looks healthy without it, so it is told to delete its replica.'}
      with:
        - {at: "osd.0 > osd.3: pg log", say: 'osd.0 returns, and supplies the log. One OSD of the interval is enough, because each has every acknowledged write.'}
        - {at: '> bob: "new"', say: 'The primary fetches doc from osd.0, and Bob reads "new".'}

- name: up-thru
  rule: Record up_thru in the map before accepting writes in a new interval.
  setup: Two OSDs hold the object doc, which contains "old". min_size is 1, which keeps the example small.
  moral: >-
    A map shows who was allowed to serve, but not whether they did. A primary therefore has the monitor record up_thru
    before it serves. Later primaries can skip an interval without that record, and must wait for one that has it.
  osds: 2
  size: 2
  up_thru: true
  without: {title: a new primary serves without telling the monitor, bug: no-up-thru, min_size: 1}
  with: {title: a new primary waits until the map has its up_thru, min_size: 1}
  before: [write alice old]
  scenes:
    - do: [stop osd.0, wait]
      both:
        - {at: osd.0 is down, say: 'osd.0 shuts down, which leaves osd.1 as the primary.'}
      without:
        - {at: is active on, say: osd.1 starts serving at once. No map records that it did.}
      with:
        - {at: osd.1 has up_thru, say: osd.1 first has the monitor record that it is alive in this interval.}
    - do: [write alice new]
      without:
        - {at: "osd.1 > alice: ok", say: 'Alice writes "new", and osd.1 acknowledges it.'}
      with:
        - {at: "osd.1 > alice: ok", say: Alice's write succeeds here too.}
    - do: [stop osd.1, wait]
      without:
        - {at: "osd.1: exit", say: 'osd.1 shuts down as well, with the write on its disk.'}
    - do: [start osd.0, wait]
      both:
        - {at: "osd.0: start", say: 'osd.0 returns first. Did osd.1 accept writes while it was alone? Only the maps can tell.'}
      without:
        - {at: is active on, mark: write lost, say: 'They have no up_thru for that interval, so osd.0 concludes that nothing was written, and serves.'}
      with:
        - {at: "osd.0: pg 1.0 is down", say: 'They have an up_thru for that interval, so osd.0 waits for osd.1.'}
    - do: [read bob]
      without:
        - {at: '> bob: "old"', mark: wrong result, say: 'Bob reads "old", although "new" was acknowledged.'}
    - do: [start osd.1, wait]
      without:
        - {at: rolls back, say: 'When osd.1 returns, its log is from an older interval, so the write is even removed from its disk.'}
      with:
        - {at: "osd.1 > osd.0: pg log", say: osd.1 returns with the newer log.}
        - {at: '> bob: "new"', say: 'Bob, who had to wait, reads "new".'}

- name: divergent
  rule: Roll back the writes that are not in the authoritative log.
  setup: The PG is on three OSDs, and osd.0 is the primary. The object doc does not exist yet.
  moral: >-
    A write that was never acknowledged may take effect or not, but all replicas must agree on which. Once the PG has
    continued without it, the write is divergent, and a replica that has it must undo it.
  osds: 3
  size: 3
  without: {title: a returning OSD keeps the objects that only it has written, bug: keep-divergent, min_size: 2}
  with: {title: a returning OSD undoes its divergent writes, min_size: 2}
  scenes:
    - do: [cut osd.0 osd.1 osd.2, write alice draft]
      both:
        - {at: osd.0 x osd.2, say: 'Alice creates doc. The primary stores it, but cannot reach its replicas, so it does not acknowledge the write.'}
    - do: [kill alice, unplug osd.0, wait]
      both:
        - {at: power cut, say: 'Alice crashes, so she will never resend. osd.0 loses power.'}
        - {at: is active on, say: 'The others continue with an empty log. That log is now authoritative, because they were active last.'}
    - do: [heal osd.0, start osd.0, wait]
      both:
        - {at: "osd.0: start", say: osd.0 returns with a write that nobody else has.}
      without:
        - {at: is active on, mark: divergence, say: 'osd.0 adopts the empty log, but leaves doc on its disk. The replicas now differ, and no log shows it.'}
      with:
        - {at: rolls back, say: 'osd.0 finds an entry that the authoritative log does not have, and removes doc.'}
    - do: [read bob]
      without:
        - {at: '> bob: "draft"', say: 'Bob reads "draft". So far this is allowed, because Alice did send it.'}
      with:
        - {at: "> bob: not found", say: 'Bob is told that doc does not exist. That is allowed, because Alice got no acknowledgement.'}
    - do: [kill osd.0, wait]
      both:
        - {at: crash, say: 'osd.0 crashes, and osd.1 takes over again.'}
    - do: [read bob]
      without:
        - {at: "> bob: not found", mark: wrong result, say: 'The object that Bob has just read is gone, although nobody removed it.'}
      with:
        - {at: "> bob: not found", say: Bob gets the same result from every primary.}

- name: resend
  rule: Execute a request once, however often the client sends it.
  setup: The PG is on three OSDs, and osd.0 is the primary. The object doc is a ledger, and is still empty.
  moral: >-
    A client cannot tell a lost request from a lost reply, so it has to resend. Each request has an id, which is replicated
    with the log entry, so that even a new primary recognizes it.
  osds: 3
  size: 3
  without: {title: a primary executes every request that it receives, bug: no-dedup, min_size: 2}
  with: {title: a primary first looks for the request's id in its log, min_size: 2}
  before: [read alice]
  scenes:
    - do: [mute osd.0 alice, append alice pay;]
      both:
        - {at: alice > osd.0, say: Alice appends one payment.}
        - {at: "osd.2 > osd.0: stored", say: All three OSDs store it.}
        - {at: osd.0 x alice, say: 'The reply is lost. To Alice, this looks the same as a lost request.'}
    - do: [kill osd.0, wait]
      both:
        - {at: crash, say: The primary crashes.}
        - {at: resend, say: 'Alice sends the request to the new primary, with the same id.'}
      without:
        - {at: "osd.1 > osd.2: sub-write", mark: applied twice, say: 'osd.1 treats it as a new write, and appends the payment again.'}
      with:
        - {at: "osd.1 > alice: ok", say: 'osd.1 finds the id in its log. It writes nothing, and replies with the first result.'}
    - do: [read bob]
      without:
        - {at: '> bob: "pay;pay;"', mark: wrong result, say: 'Alice paid once, but Bob sees two payments.'}
      with:
        - {at: '> bob: "pay;"', say: Bob sees one payment.}

- name: undo
  rule: Keep what an erasure-coded write replaces until every shard has the write.
  setup: >-
    The object doc is full of As. It is stored as two data shards and one parity shard, of which any two are enough to
    read it.
  moral: >-
    A replica is useful alone, but a shard is useful only together with others of the same version. A write that stops
    halfway can leave too few of either version. This is RAID's "write hole", and an undo record closes it.
  osds: 3
  size: 3
  k: 2
  without: {title: a write overwrites each shard in place, bug: no-undo-record, min_size: 2}
  with: {title: each shard keeps an undo record, min_size: 2}
  before: [write alice A, wait]
  scenes:
    - do: [cut osd.0 osd.2, write alice B]
      both:
        - {at: alice > osd.0, say: Alice overwrites doc with Bs.}
        - {at: osd.0 x osd.2, say: 'The write does not reach osd.2, so it is not acknowledged.'}
      without:
        - {at: "osd.1 > osd.0: stored", say: 'osd.0 and osd.1 now have shards of B, and only osd.2 has one of A.'}
      with:
        - {at: "osd.1 > osd.0: stored", say: 'osd.0 and osd.1 store shards of B, and keep their shards of A in undo records.'}
    - do: [kill alice, destroy osd.0, wait]
      both:
        - {at: "alice: crash", say: 'Alice crashes, so she will never resend.'}
      without:
        - {at: destroyed, mark: too few shards, say: 'One disk fails, which this code is meant to survive. It leaves one shard of A and one of B.'}
        - {at: unfound, say: 'osd.1 rolls back its log, but cannot get its old shard back. Neither version can be decoded.'}
      with:
        - {at: destroyed, say: The same disk fails.}
        - {at: rolls back, say: 'B is on too few shards, so osd.1 undoes it. There are two shards of A again.'}
    - do: [lost osd.0, read bob, wait]
      without:
        - {at: bob > osd.1, say: Bob's read waits for shards that no longer exist.}
      with:
        - {at: '> bob: "…AAAA', say: Bob reads the last version that was acknowledged.}
    - do: [delete-unfound, wait]
      without:
        - {at: operator, say: All that an operator can do is give up the object.}
        - {at: "> bob: not found", mark: wrong result, say: 'Bob gets neither B nor A, which was safely stored long before.'}
