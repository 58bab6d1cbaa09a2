"""Checks each line of standard input against its OCSF schema. Exits with 1 if any is invalid."""

import json
import sys
from functools import cache

from jsonschema import Draft202012Validator
from ocsf_json_schema import OcsfJsonSchemaEmbedded, get_ocsf_schema


@cache
def validator_for(version: str, class_uid: int) -> Draft202012Validator:
    schemas = OcsfJsonSchemaEmbedded(get_ocsf_schema(version=version))
    return Draft202012Validator(schemas.get_class_schema(schemas.lookup_class_name_from_uid(class_uid)))


def main() -> int:
    problem_count = 0
    for line in sys.stdin:
        event = json.loads(line)
        for error in validator_for(event["metadata"]["version"], event["class_uid"]).iter_errors(event):
            print(f"{error.json_path}: {error.message}\n  in {line.strip()}")
            problem_count += 1
    return 1 if problem_count else 0


if __name__ == "__main__":
    sys.exit(main())
