"""Produces each line of standard input as the pod's ServiceAccount, and prints its offset.

The arguments are the directory of the user's Secret, the token file and the topic.
"""

import base64
import json
import sys
from pathlib import Path

from confluent_kafka import KafkaError, KafkaException, Message, Producer

SECRET = Path(sys.argv[1])
TOKEN_FILE = Path(sys.argv[2])
TOPIC = sys.argv[3]


def read_token(_config: str | None) -> tuple[str, float]:
    token = TOKEN_FILE.read_text()
    claims = json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))
    return token, claims["exp"]


def report(error: KafkaError | None, message: Message) -> None:
    if error:
        raise KafkaException(error)
    print(message.offset(), flush=True)


producer = Producer(
    {
        "bootstrap.servers": (SECRET / "bootstrap.servers").read_text(),
        "security.protocol": "SASL_SSL",
        "ssl.ca.location": str(SECRET / "ca.crt"),
        "sasl.mechanism": "OAUTHBEARER",
        "oauth_cb": read_token,
    }
)

for line in sys.stdin:
    producer.produce(TOPIC, line.rstrip("\n"), on_delivery=report)
    producer.flush()
