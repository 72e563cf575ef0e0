from django.contrib.auth.models import User
from django.http import Http404, HttpRequest, JsonResponse
from django.tasks import TaskResultStatus
from django.tasks.exceptions import TaskResultDoesNotExist
from django.urls import path
from django.views.decorators.http import require_POST

from .tasks import welcome


@require_POST
def sign_up(request: HttpRequest, name: str) -> JsonResponse:
    user, _ = User.objects.get_or_create(username=name)
    return JsonResponse({"task": welcome.enqueue(user.id).id}, status=202)


def progress(request: HttpRequest, task_id: str) -> JsonResponse:
    try:
        result = welcome.get_result(task_id)
    except TaskResultDoesNotExist:
        raise Http404 from None
    done = result.status == TaskResultStatus.SUCCESSFUL
    return JsonResponse({"status": result.status, "value": result.return_value if done else None})


urlpatterns = [path("users/<name>", sign_up), path("tasks/<task_id>", progress)]
