name: durability
title: How many nines?
about: "durability: estimate the risk of loss, and lower it"
answers:
  by_hand: []
  bulk: []
  vital: []
  failure_domain: [osd, host, rack]
claims:
  - group: by-hand
    text: three disks lose their data with a probability of about ${by_hand} a year
    durability: --topology hosts=3 --pool 3 --pg-num 1 --afr 5% --repair-time 48h
    measure: annual_loss_probability
    near: ${by_hand}
    hint: How often does the first of three disks fail? How likely is each of the others to fail in the next 48 hours?
  - group: bulk
    text: bulk takes at most 1.6 bytes of disk per byte
    durability: &bulk >-
      --topology racks=6,hosts=4,osds=5 --host-afr 1% --rack-afr 0.1% --precision 20%
      --failure-domain ${failure_domain} --pool ${bulk}
    measure: raw_per_usable_byte
    at_most: 1.6
  - group: bulk
    text: bulk loses data with a probability of at most 1e-5 a year
    durability: *bulk
    measure: annual_loss_probability
    at_most: 1e-5
    hint: zeph durability names the dominant cause. Would more parity help against it?
  - group: vital
    text: vital takes at most 2.5 bytes of disk per byte
    durability: &vital >-
      --topology racks=6,hosts=4,osds=5 --host-afr 1% --rack-afr 0.1% --precision 20%
      --failure-domain ${failure_domain} --pool ${vital}
    measure: raw_per_usable_byte
    at_most: 2.5
  - group: vital
    text: vital loses data with a probability of at most 1e-9 a year
    durability: *vital
    measure: annual_loss_probability
    at_most: 1e-9
    hint: How many failures does your pool survive? Each further one multiplies the risk by a small number.
