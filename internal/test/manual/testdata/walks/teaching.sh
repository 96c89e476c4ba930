# A student solves lab 1, and a teacher grades it, writes a lab, and follows each recipe for grading. The recipes get
# answers to lab 5, which is the fastest to check.
# needs: dockerd:docker.io git:git
. "$TESTDATA/containers.sh"
installed
block docs/experiment/teaching.md 'zeph learn start 1'
zeph learn pack --group Abe lab1
awk '/^\+\+ / { file = "lab1/" $2; next } file { print >>file }' "$CHECKOUT/internal/learn/testdata/lab1-model.txt"
block docs/experiment/teaching.md 'zeph learn check lab1'

mkdir submissions
mv lab1-*.zip submissions
block docs/experiment/teaching.md '/dev/urandom'
grep '^lab1-ada-ben.zip,"Ada, Ben",passed,100,100,25,25,50,' lab1-grades/grades.csv
grep '^lab1-abe.zip,,invalid,0,' lab1-grades/grades.csv

block docs/experiment/teaching.md 'zeph learn new'
test ! -e quorums-answer/solution
cp quorums/solution/* quorums-answer
zeph learn pack --group Ada quorums-answer
says 'passed, 100 points' zeph learn grade --lab quorums --single quorums-ada.zip

# GitHub is out of reach, so gh serves local repositories.
zeph learn start 5 org/lab5-ada
sed '1,/^-- changes.txt --/d' "$CHECKOUT/internal/learn/testdata/lab5-model.txt" >org/lab5-ada/changes.txt
mkdir org/lab6-ada
git -C org/lab5-ada init -q
git -C org/lab5-ada add .
git -C org/lab5-ada -c user.name=Ada -c user.email=ada@example.org commit -qm answer
gh() { if [[ $2 == list ]]; then ls "$3"; else git clone -q "$3" "$4"; fi; }
block docs/experiment/teaching.md 'gh repo list' ORG org lab10 lab5

programs sh | import python:3 'ENV PATH=/usr/bin'
block docs/experiment/teaching.md 'docker run' '--lab 10' '--lab 5'
grep '^lab5-ada,,passed,100,' grades/grades.csv
grep '^lab1-abe.zip,,invalid,0,.*not to lab 5' grades/grades.csv

mkdir -p autograder/{source,results}
cp "$BIN/zeph" secret.txt autograder/source
cp -r org/lab5-ada autograder/submission
text docs/experiment/teaching.md '#!/bin/sh' /autograder autograder '--lab 10' '--lab 5' >run_autograder
sh run_autograder
grep '^  "score": 100,' autograder/results/results.json
