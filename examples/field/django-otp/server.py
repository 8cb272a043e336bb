"""Backup codes, which the form of django-otp verifies. `python3 server.py` migrates."""
import os

import django
from django.conf import settings

settings.configure(
    SECRET_KEY='test-only',
    ALLOWED_HOSTS=['*'],
    ROOT_URLCONF=__name__,
    INSTALLED_APPS=['django.contrib.auth', 'django.contrib.contenttypes', 'django_otp', 'django_otp.plugins.otp_static'],
    PASSWORD_HASHERS=['django.contrib.auth.hashers.MD5PasswordHasher'],
    DATABASES={'default': {
        'ENGINE': 'django.db.backends.postgresql', 'NAME': 'postgres', 'USER': 'postgres', 'CONN_MAX_AGE': 600,
        'HOST': os.environ['DB_HOST'], 'PORT': os.environ['DB_PORT'],
    }},
    LOGGING={
        'version': 1,
        'handlers': {'stderr': {'class': 'logging.StreamHandler'}},
        'loggers': {'django.request': {'handlers': ['stderr'], 'level': 'ERROR'}},
    },
)
django.setup()

from django.contrib.auth.models import User
from django.core.management import call_command
from django.core.wsgi import get_wsgi_application
from django.http import JsonResponse
from django.urls import path
from django_otp.forms import OTPTokenForm
from django_otp.plugins.otp_static.models import StaticDevice, StaticToken


def enroll(request, name):
    device = StaticDevice.objects.create(user=User.objects.create_user(name), name='backup')
    code = device.token_set.create(token=StaticToken.random_token())
    return JsonResponse({'name': name, 'device': device.persistent_id, 'code': code.token})


def verify(request, name):
    form = OTPTokenForm(User.objects.get(username=name), request, request.POST)
    return JsonResponse({}, status=200 if form.is_valid() else 401)


urlpatterns = [path('users/<name>', enroll), path('users/<name>/verify', verify)]
application = get_wsgi_application()

if __name__ == '__main__':
    call_command('migrate', verbosity=0)
