from django.contrib.auth.models import User
from django.tasks import task


@task
def welcome(user_id: int) -> str:
    return f"Welcome, {User.objects.get(id=user_id).username}!"
