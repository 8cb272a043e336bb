name: payments
services:
  db: { use: postgres, schema: schema.sql }
  api: { command: node api.mjs, replicas: 2, port: 8080 }
environment: { DATABASE_URL: "{{db.url}}", PORT: "{{port}}" }

requests:
  pay:
    request: POST /payments
    headers: { idempotency-key: "{{key}}" }
    body: { amount: 100 }
    twice: 0.3  # 30% also go to the other replica, at the same time
    retry: 2    # after a timeout or another unknown outcome
  refund:
    request: POST /payments/{{pay.body.id}}/refunds
    body: { amount: 60 }
    fail: 409   # refused, so it certainly did not happen

rules:
  one charge for each key:
    never: select key from payments group by key having count(*) > 1
  no more is refunded than paid:
    never: select id from payments where refunded > amount
  acknowledged payments are stored:
    never: select key from {{pay}} except select key from payments
