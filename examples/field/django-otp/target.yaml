name: django-otp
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
  enroll:
    request: POST /users/u{{unique}}
  verify:
    request: POST /users/{{enroll.body.name}}/verify
    headers: { content-type: application/x-www-form-urlencoded }
    body: { otp_device: "{{enroll.body.device}}", otp_token: "{{enroll.body.code}}" }
    fail: 401
