# A lab is a directory:
#
#   lab.yaml        this file
#   task.md         the assignment
#   scenario.yaml   what happens to the cluster; students get a copy to edit and run
#   starter/        further files for students, such as answer.yaml
#   solution/       your own versions of those files, which students never get
#
#   zeph learn check DIR                        grades your solution
#   zeph learn pack DIR                         writes NAME.zip to hand out; students run "zeph learn start NAME.zip"
#   zeph learn check --lab DIR ANSWER.zip       grades a student's answer
#   zeph learn grade --lab DIR SUBMISSIONS      grades a class
name: my-lab
title: Two at once
about: how many replicas it takes to keep serving

# The keys of scenario.yaml that students may change, each with its choices, or [] for any value. With "expect: []",
# students write their own claims, as in lab 1.
editable:
  cluster.size: [2, 3, 4]

# The keys that students fill in in starter/answer.yaml, likewise. Claims refer to them as ${KEY}.
answers:
  gap: []

# With this key, students write a policy that manages the cluster in every run. Put its command, such as
# "python3 policy.py", into starter/policy.txt. Claims can then also bound the measure policy_actions.
# policy: true

# What must hold for every seed. Any claim can have a "text" that describes it, and a "hint" for when it fails.
# Claims with the same "group" earn their points together; by default, each claim is a group, named claim-1 and so on.
claims:
  # An expectation, as in a scenario. A bound that the student supplies must be within a factor of two of the worst run.
  - expect: available at least 70 %
    hint: How many replicas are left while both OSDs are down, and how many does a PG need?
  - expect: no gap over ${gap}

  # A column of zeph experiment's results.csv, with at_least, at_most, or near (the mean, within a factor of 1.25):
  # - measure: recovery_seconds
  #   at_most: 60

  # A number from the JSON output of zeph durability with these arguments:
  # - durability: --topology hosts=20,osds=4 --pool ${pool}
  #   measure: annual_loss_probability
  #   at_most: 1e-9
