# Copies the newest and the pinned recovery points of the production example, every hour, to a bucket that the brokers
# cannot reach. See docs/backup/back-up.md#copy-the-backup.
#
# Edit the image, the URLs and the regions. Then run it in a namespace of its own, or in another Kubernetes cluster:
#   kubectl create secret generic backup-source --from-env-file source.env    # may read and list
#   kubectl create secret generic backup-target --from-env-file target.env    # may read, list and write
#   kubectl apply -f cronjob.yaml
#
# Each file has AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: backup-copy
spec:
  schedule: "17 * * * *"
  concurrencyPolicy: Forbid           # a second run would stop the first
  jobTemplate:
    spec:
      backoffLimit: 2                 # each attempt continues the last
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            seccompProfile: {type: RuntimeDefault}
          containers:
          - name: copy
            image: ottla:0.6.0        # the image of your brokers
            command: [ottla, backups, copy]
            args:
            - --url=s3://my-bucket/production
            - --region=eu-west-1
            - --credentials=/credentials/source
            - --to=s3://my-vault/production
            - --to-region=eu-north-1
            - --to-credentials=/credentials/target
            resources: {requests: {cpu: 100m}, limits: {memory: 512Mi}}
            securityContext:
              allowPrivilegeEscalation: false
              readOnlyRootFilesystem: true
              capabilities: {drop: [ALL]}
            volumeMounts:
            - {name: source, mountPath: /credentials/source, readOnly: true}
            - {name: target, mountPath: /credentials/target, readOnly: true}
          volumes:
          - {name: source, secret: {secretName: backup-source}}
          - {name: target, secret: {secretName: backup-target}}
