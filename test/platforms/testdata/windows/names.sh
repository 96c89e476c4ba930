# Paths as Windows writes them, and the names of objects that would mean something else there.
lab
mkdir -p photos/2024 in/side
echo cat >photos/cat.jpg
echo dog >'photos/2024/Köln dog.jpg'

zeph put demo/pics/ '.\photos\cat.jpg'
zeph put demo/pics/ 'Z:photos\cat.jpg'
zeph put demo/pics/2024/ "$(windows "$PWD/photos/2024/Köln dog.jpg")"
zeph get -r demo/pics/ '.\got\'
same photos got
zeph put demo/tree/ '.\photos\'
native stat 'demo/tree/2024/Köln dog.jpg'
zeph get demo/pics/cat.jpg NUL
test ! -e NUL

echo kept >in/victim
cd in/side
cp ../../zeph.yaml ../../zeph.client.admin.keyring .
odd=('..\victim' 'a\..\..\victim' "$(windows "$WALK/in/victim")" 'a\b' zeph.yaml:stream zeph.yaml. '.. ' nul Aux.txt 'why?')
for name in "${odd[@]}"; do
	echo odd | native put "demo/odd/$name" -
	rejects 'on Windows, no file can have a name' get "demo/odd/$name"
done
echo good | native put demo/odd/good -
rejects "failed: ${#odd[@]}" get -r demo/odd/ .
rejects "failed: ${#odd[@]}" sync demo/odd .
test "$(find .. -type f | sort | xargs)" = '../side/good ../side/zeph.client.admin.keyring ../side/zeph.yaml ../victim'
grep kept ../victim
zeph get 'demo/odd/..\victim' chosen
grep odd chosen
rejects 'so it was kept' sync . demo/odd --delete
native stat "${odd[@]/#/demo/odd/}" >/dev/null
cd ../..

echo upper | native put demo/case/A -
echo lower case | native put demo/case/a -
rejects 'failed: 1' get -r demo/case/ case

# A sync in each direction, in which Windows neither loses permissions nor invents wide ones.
chmod 444 photos/cat.jpg
native sync photos demo/mirror
zeph sync demo/mirror '.\mirror'
prints 'unchanged: 2' sync "$(windows "$PWD/mirror")" demo/mirror
echo tiger | native put demo/mirror/cat.jpg -
native rm 'demo/mirror/2024/Köln dog.jpg'
rejects 'with /' sync demo/mirror mirror --delete --exclude '2024\*.jpg'
zeph sync demo/mirror mirror --delete
grep tiger mirror/cat.jpg
test "$(ls -A mirror)" = cat.jpg
echo new >mirror/new
zeph sync mirror demo/mirror --delete
says 0644 native xattr get demo/mirror/new file.stat
