"""
A Celery application with Redis as its broker and result backend.

    celery-tasks.py PORT worker | producer

For each number on its standard input, the producer runs that many tasks, and then prints a line.
"""
import sys

import celery

port, role = sys.argv[1:]
IN_FLIGHT = 10

url = f"redis://127.0.0.1:{port}"
app = celery.Celery("tasks", broker=url, backend=url)


@app.task(name="add")
def add(a, b):
    return a + b


if role == "worker":
    alone = ["--without-gossip", "--without-heartbeat", "--without-mingle"]
    app.worker_main(["--quiet", "worker", "--pool=solo", "--loglevel=error", *alone])
else:
    for line in sys.stdin:
        for first in range(0, int(line), IN_FLIGHT):
            results = [add.delay(first, i) for i in range(IN_FLIGHT)]
            for i, result in enumerate(results):
                assert result.get(timeout=60) == first + i
        print("done", flush=True)
