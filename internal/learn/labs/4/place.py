# A valid but bad solution: it puts everything on the first three nodes. You may use any other language instead; if you
# do, change command.txt and delete this file.
import sys

nodes = []
for line in sys.stdin:
    words = line.split()
    if words[0] == "node":  # node ID WEIGHT HOST RACK
        nodes.append((words[1], int(words[2]), words[3], words[4]))
    else:  # place X
        x = int(words[1])
        print(nodes[0][0], nodes[1][0], nodes[2][0])
