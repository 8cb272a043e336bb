name: django-axes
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
  signup:
    request: POST /signup
    headers: &form { content-type: application/x-www-form-urlencoded }
    body: { username: "u{{unique}}", password: test-only }
  login:
    request: POST /login
    headers: *form
    body: { username: "{{signup.body.username}}", password: test-only }
    fail: 403
  mistype:
    request: POST /login
    headers: *form
    body: { username: "{{signup.body.username}}", password: wrong }
    ok: 401
    fail: 403
# At the limit, two wrong passwords are both recorded, and then both are locked out.
ignore:
  fields: [axes_accessattempt.failures_since_start, axes_accessattempt.get_data, axes_accessattempt.post_data]
