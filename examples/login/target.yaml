name: login
settings: { repaired: ["no", "yes"] }
services:
  db: { use: postgres, schema: schema.sql }
  api:
    command: gunicorn --workers 2 --preload --no-control-socket --bind {{address}} app:app
    replicas: 2
    port: 8080
environment:
  DATABASE_URL: "{{db.url}}"
  REPAIRED: "{{settings.repaired}}"
  PYTHONDONTWRITEBYTECODE: "1"

requests:
  signup: { request: POST /users }
  login: { request: "POST /users/{{signup.body.id}}/login" }
  reset: { request: "POST /users/{{signup.body.id}}/reset" }

rules:
  a reset ends all older tokens:
    never: select user_id from tokens t join users u on u.id = t.user_id where t.generation < u.generation
