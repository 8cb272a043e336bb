name: charges
settings: { shop: [first, repaired] }
services:
  db: { use: postgres, schema: schema.sql }
  api: { command: node api.mjs, port: 8080 }
outside:
  api.pay.example:
    charge: { request: POST /v1/charges, answer: { id: "ch_{{unique}}" }, idempotencyKey: headers.idempotency-key }
environment:
  DATABASE_URL: "{{db.url}}"
  PORT: "{{port}}"
  VERSION: "{{settings.shop}}"
  PROVIDER_URL: "{{api.pay.example.url}}"  # for --env local; in the simulation, the real name works too

requests:
  order:
    request: POST /orders
    body: { amount: "{{amount}}" }
    inputs: { amount: 1..100 }

rules:
  an order is charged once:
    never: select body->'metadata'->>'order' as id from {{charge}} group by 1 having count(*) > 1
  a paid order has its charge:
    never: select charge from orders where state = 'paid' except select answer->>'id' from {{charge}}
