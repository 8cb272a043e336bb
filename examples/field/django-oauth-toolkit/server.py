"""An OAuth provider with the defaults of django-oauth-toolkit. `python3 server.py` migrates and seeds."""
import os

import django
from django.conf import settings

settings.configure(
    SECRET_KEY='test-only',
    ALLOWED_HOSTS=['*'],
    ROOT_URLCONF=__name__,
    INSTALLED_APPS=['django.contrib.auth', 'django.contrib.contenttypes', 'oauth2_provider'],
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
from django.urls import include, path
from oauth2_provider.models import Application

urlpatterns = [path('o/', include('oauth2_provider.urls', namespace='oauth2_provider'))]
application = get_wsgi_application()

if __name__ == '__main__':
    call_command('migrate', verbosity=0)
    User.objects.create_user('ann', password='test-only')
    Application.objects.create(client_id='app', client_type='public', authorization_grant_type='password')
