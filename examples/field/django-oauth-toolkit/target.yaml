name: django-oauth-toolkit
services:
  db: postgres
  migrate: { command: python3 server.py, once: true }
  api:
    command: python3 -m gunicorn --threads 4 --bind {{address}} server:application
    replicas: 2
    port: 8080
    dependsOn: [migrate]
environment: { PYTHONPATH: "{{folder}}/lib", DB_HOST: "{{db.host}}", DB_PORT: "{{db.port}}" }
requests:
  login:
    request: POST /o/token/
    headers: &form { content-type: application/x-www-form-urlencoded }
    body: { grant_type: password, client_id: app, username: ann, password: test-only }
  refresh:
    request: POST /o/token/
    headers: *form
    body: { grant_type: refresh_token, client_id: app, refresh_token: "{{login.body.refresh_token}}" }
    fail: [400, 401]
  revoke:
    request: POST /o/revoke_token/
    headers: *form
    body: { client_id: app, token: "{{login.body.refresh_token}}" }
