name: choices-in-lockstep
nodes: [1, 1]
workloads: [rw-register]
settings: { design: [ticker], twin: [correct, faulty] }
lockstep: { command: python3 -BIS ticker.py }
