# The commands for objects, snapshots, archives and backups.
lab
store demo
stored demo
in_cmd <<<'zeph cat demo/samples/300000 | zeph put demo/piped -'
zeph get demo/piped - >piped
cmp piped samples/300000
in_cmd <<<'zeph cat demo/samples/9000000 2>errors | zeph version'
diff errors /dev/null

echo first >text
zeph put demo/notes - <text
zeph append demo/notes text
zeph truncate demo/notes 6
zeph put demo/notes text --offset 0
zeph get demo/notes part --offset 1 --length 3
grep -x irs part
zeph cas demo/notes --version "$(native stat demo/notes -o json | grep -oP '"version": *"\K[^"]+')" text
for map in xattr omap; do
	zeph $map set demo/notes color blue
	prints blue $map get demo/notes color
	prints color $map ls demo/notes
	zeph $map rm demo/notes color
done
agrees ls demo
agrees du demo
prints acting stat demo/notes
zeph cp -r demo/samples/ demo/copies/
zeph rm -r demo/copies/ --yes
zeph gc demo
zeph bench write demo --seconds 1
zeph trace demo/notes --read
cp "$BIN/zeph.exe" rados.exe
"$ZEPH_TEST_WINE" rados.exe -p demo get notes '.\by-rados'
cmp text by-rados

serving watch demo/notes --reply done --count 1
await says client. zeph watchers demo/notes
prints done notify demo/notes reload
wait $server
grep reload served

zeph snap create demo monday
zeph rm demo/notes
prints first cat demo/notes --snap monday
prints monday snap ls demo
prints notes snap diff demo monday
zeph snap rollback demo/notes monday
zeph snap rm demo monday

zeph pool export demo demo.tar
zeph pool export demo - >stdout.tar
native pool import stdout.tar --dry-run
zeph pool create imported --pg-num 1
zeph pool import '.\demo.tar' imported
stored imported
zeph pool rm imported imported --yes

zeph backup create 'backups\zeph'
zeph backup create "$(windows "$PWD/backups/zeph")" --keep 1
generation=$(ls backups/zeph)
prints "$generation" backup ls 'backups\zeph'
zeph backup verify 'backups\zeph\'
native backup verify backups/zeph
zeph backup restore 'backups\zeph' --pool demo --as yesterday
stored yesterday
zeph backup rm "backups\\zeph\\$generation" --yes
test -z "$(ls backups/zeph)"
