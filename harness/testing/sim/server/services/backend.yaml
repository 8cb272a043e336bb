# A backend with a migration, both servers, a stand-in and users, for the hashes of simulation-version.slow.test.ts.
name: backend
services:
  db: postgres
  cache: redis
  migrate: { command: node backend.mjs migrate, once: true, dependsOn: [db] }
  api: { command: node backend.mjs, replicas: 2, port: 8080, dependsOn: [migrate] }
outside:
  pay.example:
    charge: { request: POST /charges, answer: { id: "{{unique}}" } }
environment: { DB: "{{db.url}}", CACHE: "{{cache.url}}", PROVIDER: "{{pay.example.url}}" }
requests:
  login: { request: POST /login }
  pay: { request: "POST /pay/{{key}}", after: login, twice: 0.3, retry: 1 }
rules:
  each payment has a number: { never: select * from payments where number is null }
