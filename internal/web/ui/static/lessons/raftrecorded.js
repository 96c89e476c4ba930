// What three real monitors recorded for the lesson on Raft. Written by: make raft-lesson

/** @type {Record<'before' | 'committed' | 'elected' | 'missed' | 'returned', RaftView>} */
export const recorded = {
  "before": {
    "summary": "mon.a is the leader in term 2.",
    "mons": [
      {
        "name": "a",
        "contact": "ok",
        "state": {
          "role": "leader",
          "term": 2,
          "leader": "a",
          "voted_for": "a",
          "vote_term": 2,
          "voters": [
            "a",
            "b",
            "c"
          ],
          "last_index": 13,
          "commit_index": 13,
          "applied_index": 13
        }
      },
      {
        "name": "b",
        "contact": "ok",
        "state": {
          "role": "follower",
          "term": 2,
          "leader": "a",
          "voted_for": "a",
          "vote_term": 2,
          "voters": [
            "a",
            "b",
            "c"
          ],
          "last_index": 13,
          "commit_index": 13,
          "applied_index": 13
        }
      },
      {
        "name": "c",
        "contact": "ok",
        "state": {
          "role": "follower",
          "term": 2,
          "leader": "a",
          "voted_for": "a",
          "vote_term": 2,
          "voters": [
            "a",
            "b",
            "c"
          ],
          "last_index": 13,
          "commit_index": 13,
          "applied_index": 13
        }
      }
    ],
    "log": [
      {
        "index": 9,
        "last_index": 13,
        "term": 2,
        "kind": "barrier",
        "text": "5 read barriers",
        "on": {
          "a": "applied",
          "b": "applied",
          "c": "applied"
        }
      }
    ],
    "elections": [],
    "changes": []
  },
  "committed": {
    "summary": "mon.a is the leader in term 2.",
    "mons": [
      {
        "name": "a",
        "contact": "ok",
        "state": {
          "role": "leader",
          "term": 2,
          "leader": "a",
          "voted_for": "a",
          "vote_term": 2,
          "voters": [
            "a",
            "b",
            "c"
          ],
          "last_index": 14,
          "commit_index": 14,
          "applied_index": 14
        }
      },
      {
        "name": "b",
        "contact": "ok",
        "state": {
          "role": "follower",
          "term": 2,
          "leader": "a",
          "voted_for": "a",
          "vote_term": 2,
          "voters": [
            "a",
            "b",
            "c"
          ],
          "last_index": 14,
          "commit_index": 14,
          "applied_index": 14
        }
      },
      {
        "name": "c",
        "contact": "ok",
        "state": {
          "role": "follower",
          "term": 2,
          "leader": "a",
          "voted_for": "a",
          "vote_term": 2,
          "voters": [
            "a",
            "b",
            "c"
          ],
          "last_index": 14,
          "commit_index": 14,
          "applied_index": 14
        }
      }
    ],
    "log": [
      {
        "index": 9,
        "last_index": 13,
        "term": 2,
        "kind": "barrier",
        "text": "5 read barriers",
        "on": {
          "a": "applied",
          "b": "applied",
          "c": "applied"
        }
      },
      {
        "index": 14,
        "last_index": 14,
        "term": 2,
        "kind": "command",
        "text": "epoch 4: osd.2 out",
        "on": {
          "a": "applied",
          "b": "applied",
          "c": "applied"
        }
      }
    ],
    "elections": [],
    "changes": [
      {
        "term": 2,
        "index": 14,
        "title": "entry 14: epoch 4: osd.2 out",
        "leader": "a",
        "steps": [
          {
            "mon": "a",
            "kind": "proposes",
            "text": "mon.a appends entry 14 to its log in term 2",
            "count": 1,
            "role": "leader"
          },
          {
            "mon": "a",
            "kind": "sends",
            "text": "mon.a sends entry 14 to mon.b and mon.c",
            "count": 1,
            "to": [
              "b",
              "c"
            ],
            "role": "leader"
          },
          {
            "mon": "b",
            "kind": "stores",
            "text": "mon.b stores entry 14 from mon.a",
            "count": 1,
            "role": "follower"
          },
          {
            "mon": "a",
            "kind": "acked",
            "text": "mon.a hears that mon.b has stored entry 14",
            "count": 1,
            "from": [
              "b"
            ]
          },
          {
            "mon": "a",
            "kind": "commits",
            "text": "mon.a commits entry 14, which a majority has stored",
            "count": 1
          },
          {
            "mon": "a",
            "kind": "applies",
            "text": "mon.a applies entry 14",
            "count": 1
          },
          {
            "mon": "c",
            "kind": "stores",
            "text": "mon.c stores entry 14 from mon.a",
            "count": 1,
            "role": "follower"
          },
          {
            "mon": "a",
            "kind": "acked",
            "text": "mon.a hears that mon.c has stored entry 14",
            "count": 1,
            "from": [
              "c"
            ]
          },
          {
            "mon": "b",
            "kind": "learns",
            "text": "mon.b learns from mon.a that entry 14 is committed",
            "count": 1,
            "from": [
              "a"
            ]
          },
          {
            "mon": "b",
            "kind": "applies",
            "text": "mon.b applies entry 14",
            "count": 1
          },
          {
            "mon": "c",
            "kind": "learns",
            "text": "mon.c learns from mon.a that entry 14 is committed",
            "count": 1,
            "from": [
              "a"
            ]
          },
          {
            "mon": "c",
            "kind": "applies",
            "text": "mon.c applies entry 14",
            "count": 1
          }
        ]
      }
    ]
  },
  "elected": {
    "summary": "mon.c is the leader in term 3.",
    "mons": [
      {
        "name": "a",
        "contact": "no reply",
        "why": "it is stopped, paused or unreachable"
      },
      {
        "name": "b",
        "contact": "ok",
        "state": {
          "role": "follower",
          "term": 3,
          "leader": "c",
          "voted_for": "c",
          "vote_term": 3,
          "voters": [
            "a",
            "b",
            "c"
          ],
          "last_index": 16,
          "commit_index": 16,
          "applied_index": 16
        }
      },
      {
        "name": "c",
        "contact": "ok",
        "state": {
          "role": "leader",
          "term": 3,
          "leader": "c",
          "voted_for": "c",
          "vote_term": 3,
          "voters": [
            "a",
            "b",
            "c"
          ],
          "last_index": 16,
          "commit_index": 16,
          "applied_index": 16
        }
      }
    ],
    "log": [
      {
        "index": 9,
        "last_index": 13,
        "term": 2,
        "kind": "barrier",
        "text": "5 read barriers",
        "on": {
          "b": "applied",
          "c": "applied"
        }
      },
      {
        "index": 14,
        "last_index": 14,
        "term": 2,
        "kind": "command",
        "text": "epoch 4: osd.2 out",
        "on": {
          "b": "applied",
          "c": "applied"
        }
      },
      {
        "index": 15,
        "last_index": 15,
        "term": 3,
        "kind": "no-op",
        "text": "first entry of term 3",
        "on": {
          "b": "applied",
          "c": "applied"
        }
      },
      {
        "index": 16,
        "last_index": 16,
        "term": 3,
        "kind": "barrier",
        "text": "1 read barrier",
        "on": {
          "b": "applied",
          "c": "applied"
        }
      }
    ],
    "elections": [
      {
        "term": 3,
        "title": "term 3: mon.c won",
        "leader": "c",
        "steps": [
          {
            "mon": "b",
            "kind": "times-out",
            "text": "mon.b times out without a heartbeat from mon.a, and becomes a candidate",
            "count": 1,
            "role": "candidate"
          },
          {
            "mon": "b",
            "kind": "asks",
            "text": "mon.b asks mon.a and mon.c for a pre-vote; its log ends with entry 14 of term 2",
            "count": 1,
            "to": [
              "a",
              "c"
            ],
            "role": "candidate"
          },
          {
            "mon": "b",
            "kind": "unanswered",
            "text": "mon.b gets no pre-vote from mon.a: it cannot be reached",
            "count": 1,
            "from": [
              "a"
            ]
          },
          {
            "mon": "c",
            "kind": "refuses",
            "text": "mon.c refuses to give mon.b its pre-vote: it still follows mon.a",
            "count": 1,
            "to": [
              "b"
            ]
          },
          {
            "mon": "c",
            "kind": "times-out",
            "text": "mon.c times out without a heartbeat from mon.a, and becomes a candidate",
            "count": 1,
            "role": "candidate"
          },
          {
            "mon": "c",
            "kind": "asks",
            "text": "mon.c asks mon.a and mon.b for a pre-vote; its log ends with entry 14 of term 2",
            "count": 1,
            "to": [
              "a",
              "b"
            ],
            "role": "candidate"
          },
          {
            "mon": "c",
            "kind": "unanswered",
            "text": "mon.c gets no pre-vote from mon.a: it cannot be reached",
            "count": 1,
            "from": [
              "a"
            ]
          },
          {
            "mon": "b",
            "kind": "grants",
            "text": "mon.b grants mon.c its pre-vote",
            "count": 1,
            "to": [
              "c"
            ]
          },
          {
            "mon": "c",
            "kind": "starts-term",
            "text": "mon.c has a majority of the pre-votes (2, with its own), and starts term 3",
            "count": 1
          },
          {
            "mon": "c",
            "kind": "asks",
            "text": "mon.c asks mon.a for a vote; its log ends with entry 14 of term 2",
            "count": 1,
            "to": [
              "a"
            ],
            "role": "candidate"
          },
          {
            "mon": "c",
            "kind": "unanswered",
            "text": "mon.c gets no vote from mon.a: it cannot be reached",
            "count": 1,
            "from": [
              "a"
            ]
          },
          {
            "mon": "c",
            "kind": "asks",
            "text": "mon.c asks mon.b for a vote; its log ends with entry 14 of term 2",
            "count": 1,
            "to": [
              "b"
            ],
            "role": "candidate"
          },
          {
            "mon": "c",
            "kind": "votes-for-self",
            "text": "mon.c votes for itself",
            "count": 1
          },
          {
            "mon": "b",
            "kind": "grants",
            "text": "mon.b grants mon.c its vote",
            "count": 1,
            "to": [
              "c"
            ]
          },
          {
            "mon": "c",
            "kind": "wins",
            "text": "mon.c has a majority of the votes (2, with its own), and is the leader of term 3",
            "count": 1,
            "role": "leader"
          },
          {
            "mon": "c",
            "kind": "proposes",
            "text": "mon.c appends entry 15 to its log in term 3",
            "count": 1,
            "role": "leader"
          },
          {
            "mon": "c",
            "kind": "sends",
            "text": "mon.c sends entry 15 to mon.b",
            "count": 1,
            "to": [
              "b"
            ],
            "role": "leader"
          },
          {
            "mon": "b",
            "kind": "follows",
            "text": "mon.b follows mon.c in term 3",
            "count": 1,
            "from": [
              "c"
            ],
            "role": "follower"
          },
          {
            "mon": "b",
            "kind": "stores",
            "text": "mon.b stores entry 15 from mon.c",
            "count": 1,
            "role": "follower"
          },
          {
            "mon": "c",
            "kind": "acked",
            "text": "mon.c hears that mon.b has stored entry 15",
            "count": 1,
            "from": [
              "b"
            ]
          },
          {
            "mon": "c",
            "kind": "commits",
            "text": "mon.c commits entry 15, which a majority has stored",
            "count": 1
          },
          {
            "mon": "b",
            "kind": "learns",
            "text": "mon.b learns from mon.c that entry 15 is committed",
            "count": 1,
            "from": [
              "c"
            ]
          }
        ]
      }
    ],
    "changes": []
  },
  "missed": {
    "summary": "mon.c is the leader in term 3.",
    "mons": [
      {
        "name": "a",
        "contact": "no reply",
        "why": "it is stopped, paused or unreachable"
      },
      {
        "name": "b",
        "contact": "ok",
        "state": {
          "role": "follower",
          "term": 3,
          "leader": "c",
          "voted_for": "c",
          "vote_term": 3,
          "voters": [
            "a",
            "b",
            "c"
          ],
          "last_index": 18,
          "commit_index": 18,
          "applied_index": 18
        }
      },
      {
        "name": "c",
        "contact": "ok",
        "state": {
          "role": "leader",
          "term": 3,
          "leader": "c",
          "voted_for": "c",
          "vote_term": 3,
          "voters": [
            "a",
            "b",
            "c"
          ],
          "last_index": 18,
          "commit_index": 18,
          "applied_index": 18
        }
      }
    ],
    "log": [
      {
        "index": 9,
        "last_index": 13,
        "term": 2,
        "kind": "barrier",
        "text": "5 read barriers",
        "on": {
          "b": "applied",
          "c": "applied"
        }
      },
      {
        "index": 14,
        "last_index": 14,
        "term": 2,
        "kind": "command",
        "text": "epoch 4: osd.2 out",
        "on": {
          "b": "applied",
          "c": "applied"
        }
      },
      {
        "index": 15,
        "last_index": 15,
        "term": 3,
        "kind": "no-op",
        "text": "first entry of term 3",
        "on": {
          "b": "applied",
          "c": "applied"
        }
      },
      {
        "index": 16,
        "last_index": 16,
        "term": 3,
        "kind": "barrier",
        "text": "1 read barrier",
        "on": {
          "b": "applied",
          "c": "applied"
        }
      },
      {
        "index": 17,
        "last_index": 17,
        "term": 3,
        "kind": "command",
        "text": "epoch 5: osd.2 in",
        "on": {
          "b": "applied",
          "c": "applied"
        }
      },
      {
        "index": 18,
        "last_index": 18,
        "term": 3,
        "kind": "command",
        "text": "auth data",
        "on": {
          "b": "applied",
          "c": "applied"
        }
      }
    ],
    "elections": [],
    "changes": [
      {
        "term": 3,
        "index": 17,
        "title": "entry 17: epoch 5: osd.2 in",
        "leader": "c",
        "steps": [
          {
            "mon": "c",
            "kind": "proposes",
            "text": "mon.c appends entry 17 to its log in term 3",
            "count": 1,
            "role": "leader"
          },
          {
            "mon": "c",
            "kind": "sends",
            "text": "mon.c sends entry 17 to mon.b",
            "count": 1,
            "to": [
              "b"
            ],
            "role": "leader"
          },
          {
            "mon": "b",
            "kind": "stores",
            "text": "mon.b stores entry 17 from mon.c",
            "count": 1,
            "role": "follower"
          },
          {
            "mon": "c",
            "kind": "acked",
            "text": "mon.c hears that mon.b has stored entry 17",
            "count": 1,
            "from": [
              "b"
            ]
          },
          {
            "mon": "c",
            "kind": "commits",
            "text": "mon.c commits entry 17, which a majority has stored",
            "count": 1
          },
          {
            "mon": "c",
            "kind": "applies",
            "text": "mon.c applies entry 17",
            "count": 1
          },
          {
            "mon": "b",
            "kind": "learns",
            "text": "mon.b learns from mon.c that entry 17 is committed",
            "count": 1,
            "from": [
              "c"
            ]
          },
          {
            "mon": "b",
            "kind": "applies",
            "text": "mon.b applies entry 17",
            "count": 1
          }
        ]
      }
    ]
  },
  "returned": {
    "summary": "mon.c is the leader in term 3.",
    "mons": [
      {
        "name": "a",
        "contact": "ok",
        "state": {
          "role": "follower",
          "term": 3,
          "leader": "c",
          "voted_for": "a",
          "vote_term": 2,
          "voters": [
            "a",
            "b",
            "c"
          ],
          "last_index": 18,
          "commit_index": 18,
          "applied_index": 18
        }
      },
      {
        "name": "b",
        "contact": "ok",
        "state": {
          "role": "follower",
          "term": 3,
          "leader": "c",
          "voted_for": "c",
          "vote_term": 3,
          "voters": [
            "a",
            "b",
            "c"
          ],
          "last_index": 18,
          "commit_index": 18,
          "applied_index": 18
        }
      },
      {
        "name": "c",
        "contact": "ok",
        "state": {
          "role": "leader",
          "term": 3,
          "leader": "c",
          "voted_for": "c",
          "vote_term": 3,
          "voters": [
            "a",
            "b",
            "c"
          ],
          "last_index": 18,
          "commit_index": 18,
          "applied_index": 18
        }
      }
    ],
    "log": [
      {
        "index": 9,
        "last_index": 13,
        "term": 2,
        "kind": "barrier",
        "text": "5 read barriers",
        "on": {
          "a": "applied",
          "b": "applied",
          "c": "applied"
        }
      },
      {
        "index": 14,
        "last_index": 14,
        "term": 2,
        "kind": "command",
        "text": "epoch 4: osd.2 out",
        "on": {
          "a": "applied",
          "b": "applied",
          "c": "applied"
        }
      },
      {
        "index": 15,
        "last_index": 15,
        "term": 3,
        "kind": "no-op",
        "text": "first entry of term 3",
        "on": {
          "a": "applied",
          "b": "applied",
          "c": "applied"
        }
      },
      {
        "index": 16,
        "last_index": 16,
        "term": 3,
        "kind": "barrier",
        "text": "1 read barrier",
        "on": {
          "a": "applied",
          "b": "applied",
          "c": "applied"
        }
      },
      {
        "index": 17,
        "last_index": 17,
        "term": 3,
        "kind": "command",
        "text": "epoch 5: osd.2 in",
        "on": {
          "a": "applied",
          "b": "applied",
          "c": "applied"
        }
      },
      {
        "index": 18,
        "last_index": 18,
        "term": 3,
        "kind": "command",
        "text": "auth data",
        "on": {
          "a": "applied",
          "b": "applied",
          "c": "applied"
        }
      }
    ],
    "elections": [
      {
        "term": 3,
        "title": "term 3: mon.c won",
        "leader": "c",
        "steps": [
          {
            "mon": "b",
            "kind": "times-out",
            "text": "mon.b times out without a heartbeat from mon.a, and becomes a candidate",
            "count": 1,
            "role": "candidate"
          },
          {
            "mon": "b",
            "kind": "asks",
            "text": "mon.b asks mon.a and mon.c for a pre-vote; its log ends with entry 14 of term 2",
            "count": 1,
            "to": [
              "a",
              "c"
            ],
            "role": "candidate"
          },
          {
            "mon": "b",
            "kind": "unanswered",
            "text": "mon.b gets no pre-vote from mon.a: it cannot be reached",
            "count": 1,
            "from": [
              "a"
            ]
          },
          {
            "mon": "c",
            "kind": "refuses",
            "text": "mon.c refuses to give mon.b its pre-vote: it still follows mon.a",
            "count": 1,
            "to": [
              "b"
            ]
          },
          {
            "mon": "c",
            "kind": "times-out",
            "text": "mon.c times out without a heartbeat from mon.a, and becomes a candidate",
            "count": 1,
            "role": "candidate"
          },
          {
            "mon": "c",
            "kind": "asks",
            "text": "mon.c asks mon.a and mon.b for a pre-vote; its log ends with entry 14 of term 2",
            "count": 1,
            "to": [
              "a",
              "b"
            ],
            "role": "candidate"
          },
          {
            "mon": "c",
            "kind": "unanswered",
            "text": "mon.c gets no pre-vote from mon.a: it cannot be reached",
            "count": 1,
            "from": [
              "a"
            ]
          },
          {
            "mon": "b",
            "kind": "grants",
            "text": "mon.b grants mon.c its pre-vote",
            "count": 1,
            "to": [
              "c"
            ]
          },
          {
            "mon": "c",
            "kind": "starts-term",
            "text": "mon.c has a majority of the pre-votes (2, with its own), and starts term 3",
            "count": 1
          },
          {
            "mon": "c",
            "kind": "asks",
            "text": "mon.c asks mon.a for a vote; its log ends with entry 14 of term 2",
            "count": 1,
            "to": [
              "a"
            ],
            "role": "candidate"
          },
          {
            "mon": "c",
            "kind": "unanswered",
            "text": "mon.c gets no vote from mon.a: it cannot be reached",
            "count": 1,
            "from": [
              "a"
            ]
          },
          {
            "mon": "c",
            "kind": "asks",
            "text": "mon.c asks mon.b for a vote; its log ends with entry 14 of term 2",
            "count": 1,
            "to": [
              "b"
            ],
            "role": "candidate"
          },
          {
            "mon": "c",
            "kind": "votes-for-self",
            "text": "mon.c votes for itself",
            "count": 1
          },
          {
            "mon": "b",
            "kind": "grants",
            "text": "mon.b grants mon.c its vote",
            "count": 1,
            "to": [
              "c"
            ]
          },
          {
            "mon": "c",
            "kind": "wins",
            "text": "mon.c has a majority of the votes (2, with its own), and is the leader of term 3",
            "count": 1,
            "role": "leader"
          },
          {
            "mon": "c",
            "kind": "proposes",
            "text": "mon.c appends entry 15 to its log in term 3",
            "count": 1,
            "role": "leader"
          },
          {
            "mon": "c",
            "kind": "sends",
            "text": "mon.c sends entry 15 to mon.b",
            "count": 1,
            "to": [
              "b"
            ],
            "role": "leader"
          },
          {
            "mon": "b",
            "kind": "follows",
            "text": "mon.b follows mon.c in term 3",
            "count": 1,
            "from": [
              "c"
            ],
            "role": "follower"
          },
          {
            "mon": "b",
            "kind": "stores",
            "text": "mon.b stores entry 15 from mon.c",
            "count": 1,
            "role": "follower"
          },
          {
            "mon": "c",
            "kind": "acked",
            "text": "mon.c hears that mon.b has stored entry 15",
            "count": 1,
            "from": [
              "b"
            ]
          },
          {
            "mon": "c",
            "kind": "commits",
            "text": "mon.c commits entry 15, which a majority has stored",
            "count": 1
          },
          {
            "mon": "c",
            "kind": "sends",
            "text": "mon.c sends entry 15 to mon.a",
            "count": 1,
            "to": [
              "a"
            ],
            "role": "leader"
          },
          {
            "mon": "a",
            "kind": "follows",
            "text": "mon.a follows mon.c in term 3",
            "count": 1,
            "from": [
              "c"
            ],
            "role": "follower"
          },
          {
            "mon": "a",
            "kind": "stores",
            "text": "mon.a stores entry 15 from mon.c",
            "count": 1,
            "role": "follower"
          },
          {
            "mon": "c",
            "kind": "acked",
            "text": "mon.c hears that mon.a has stored entry 15",
            "count": 1,
            "from": [
              "a"
            ]
          },
          {
            "mon": "a",
            "kind": "learns",
            "text": "mon.a learns from mon.c that entry 15 is committed",
            "count": 1,
            "from": [
              "c"
            ]
          },
          {
            "mon": "b",
            "kind": "learns",
            "text": "mon.b learns from mon.c that entry 15 is committed",
            "count": 1,
            "from": [
              "c"
            ]
          }
        ]
      }
    ],
    "changes": [
      {
        "term": 3,
        "index": 17,
        "title": "entry 17: epoch 5: osd.2 in",
        "leader": "c",
        "steps": [
          {
            "mon": "c",
            "kind": "proposes",
            "text": "mon.c appends entry 17 to its log in term 3",
            "count": 1,
            "role": "leader"
          },
          {
            "mon": "c",
            "kind": "sends",
            "text": "mon.c sends entry 17 to mon.b",
            "count": 1,
            "to": [
              "b"
            ],
            "role": "leader"
          },
          {
            "mon": "b",
            "kind": "stores",
            "text": "mon.b stores entry 17 from mon.c",
            "count": 1,
            "role": "follower"
          },
          {
            "mon": "c",
            "kind": "acked",
            "text": "mon.c hears that mon.b has stored entry 17",
            "count": 1,
            "from": [
              "b"
            ]
          },
          {
            "mon": "c",
            "kind": "commits",
            "text": "mon.c commits entry 17, which a majority has stored",
            "count": 1
          },
          {
            "mon": "c",
            "kind": "applies",
            "text": "mon.c applies entry 17",
            "count": 1
          },
          {
            "mon": "c",
            "kind": "sends",
            "text": "mon.c sends entry 17 to mon.a",
            "count": 1,
            "to": [
              "a"
            ],
            "role": "leader"
          },
          {
            "mon": "a",
            "kind": "stores",
            "text": "mon.a stores entry 17 from mon.c",
            "count": 1,
            "role": "follower"
          },
          {
            "mon": "c",
            "kind": "acked",
            "text": "mon.c hears that mon.a has stored entry 17",
            "count": 1,
            "from": [
              "a"
            ]
          },
          {
            "mon": "a",
            "kind": "learns",
            "text": "mon.a learns from mon.c that entry 17 is committed",
            "count": 1,
            "from": [
              "c"
            ]
          },
          {
            "mon": "a",
            "kind": "applies",
            "text": "mon.a applies entry 17",
            "count": 1
          },
          {
            "mon": "b",
            "kind": "learns",
            "text": "mon.b learns from mon.c that entry 17 is committed",
            "count": 1,
            "from": [
              "c"
            ]
          },
          {
            "mon": "b",
            "kind": "applies",
            "text": "mon.b applies entry 17",
            "count": 1
          }
        ]
      }
    ]
  }
}
