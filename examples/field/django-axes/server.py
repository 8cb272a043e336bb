"""A login that django-axes locks after three wrong passwords. `python3 server.py` migrates."""
import os

import django
from django.conf import settings

settings.configure(
    SECRET_KEY='test-only',
    ALLOWED_HOSTS=['*'],
    ROOT_URLCONF=__name__,
    INSTALLED_APPS=['django.contrib.auth', 'django.contrib.contenttypes', 'axes'],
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
    MIDDLEWARE=['axes.middleware.AxesMiddleware'],
    AUTHENTICATION_BACKENDS=['axes.backends.AxesBackend', 'django.contrib.auth.backends.ModelBackend'],
    AXES_ONLY_USER_FAILURES=True,  # All requests of a test come from one address.
)
django.setup()

from django.contrib.auth import authenticate
from django.contrib.auth.models import User
from django.core.management import call_command
from django.core.wsgi import get_wsgi_application
from django.http import JsonResponse
from django.urls import path


def signup(request):
    user = User.objects.create_user(request.POST['username'], password=request.POST['password'])
    return JsonResponse({'username': user.username})


def login(request):
    user = authenticate(request, username=request.POST['username'], password=request.POST['password'])
    return JsonResponse({}, status=200 if user else 401)


urlpatterns = [path('signup', signup), path('login', login)]
application = get_wsgi_application()

if __name__ == '__main__':
    call_command('migrate', verbosity=0)
