by_hand: # part 1: a probability, such as 2.5e-6
bulk: 3 # part 2: a number of replicas, such as 3, or an erasure code, such as 8+3
vital: 3
failure_domain: host # for both pools: osd, host or rack
