# How to run your program, from this directory. For a compiled language, add a "build:" command, which runs once.
run: python3 osd.py
