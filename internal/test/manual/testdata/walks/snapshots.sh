# Pool snapshots.
installed
zeph lab up --mons 1 --osds 3 --pg-num 4 --no-page

block docs/use/snapshots.md 'echo first |'
says monday zeph snap ls
says 'already has a snapshot' zeph snap create demo monday
await says 'IN SNAPSHOTS' zeph df

block docs/use/snapshots.md 'zeph cat demo/notes'
test "$(zeph ls demo --snap monday)" = notes
says first zeph cat demo/notes
says first zeph cat demo/notes.old
says first zeph rados -p demo -s monday get notes -
says 'zeph snap ls' zeph get demo/notes - --snap tuesday
says 'add --yes' zeph snap rollback -r demo monday
says 'remove  later' zeph snap rollback -r demo monday --dry-run
says '0 restored, 2 removed, 1 unchanged' zeph snap rollback -r demo monday --dry-run
says third zeph cat demo/later

block docs/use/snapshots.md 'zeph snap rollback -r'
test "$(zeph ls demo)" = notes
says '0 restored, 0 removed, 1 unchanged' zeph snap rollback -r demo monday

block docs/use/snapshots.md 'zeph df'
says 'no snapshots' zeph snap ls demo
await sh -c '! zeph df | grep SNAPSHOTS'
