# Each environment's `namespace` renames it.
apiVersion: v1
kind: Namespace
metadata:
  name: kafka
