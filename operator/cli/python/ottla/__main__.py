"""The command `ottla`, and `python -m ottla`: both become the program in the wheel."""

import os
import sys

from ottla import PROGRAM


def main() -> None:
    os.execv(PROGRAM, [str(PROGRAM), *sys.argv[1:]])


if __name__ == "__main__":
    main()
