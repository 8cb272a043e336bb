# A campaign in four pods, every night, for Kubernetes 1.33 or newer. Set `image`, and run kubectl apply -f on this file.
# The image has your project in its working directory, with campaign.yaml and after npm ci. For services that use postgres
# or redis, its Dockerfile also needs:
#
#   RUN apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install --yes gcc libc6-dev postgresql redis-server
#
# Build your server in the image, because the harness only starts it:
#
#   RUN make
#
# A pod usually has no network namespaces, so your programs run only with `env: sim`. To run them as real processes,
# which can then call real hosts, add HARNESS_ALLOW_OPEN_NETWORK with the value '1' to `env`.
#
# Copy the committed bugs in ./regressions into the image, too. An image without git names its commit in HARNESS_COMMIT:
#
#   ARG COMMIT
#   ENV HARNESS_COMMIT=$COMMIT
#
# The report of a night is results/campaigns/night-SEED-merged/report.html on the volume. Copy the whole folder results,
# because the report links to the runs in it.
#
#   kubectl create job now --from=cronjob/harness        starts a campaign at once
#   kubectl get jobs                                     Complete has passed, Failed has not
#   kubectl logs -l job-name=now --tail=-1 --prefix      the verdict follows the line "Merging all shards"
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: harness
spec:
  # All pods write to it. Add a storageClassName if the default class cannot do that.
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 20Gi
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: harness
spec:
  schedule: '17 2 * * *'
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  successfulJobsHistoryLimit: 3
  failedJobsHistoryLimit: 7
  jobTemplate:
    spec:
      completionMode: Indexed
      # Each pod runs one shard, and the last one to finish merges them. To change their number, edit it here
      # and in the range below. Kubernetes refuses a range with more shards than pods, which would never be merged.
      parallelism: &pods 4
      completions: *pods
      successPolicy:
        rules:
          - succeededIndexes: &indexes '0-3'
      # Longer than all shards and the merge together, because a full cluster runs the pods one after another.
      activeDeadlineSeconds: 21600
      ttlSecondsAfterFinished: 604800
      backoffLimit: 6
      podFailurePolicy:
        rules:
          - action: Ignore
            onPodConditions:
              - type: DisruptionTarget
                status: 'True'
          # Another attempt would end in the same way. 255 is not listed, because a pod also gets it when its node reboots.
          - action: FailJob
            onExitCodes:
              operator: In
              values: [1, 2, 254]
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext:
            fsGroup: 1000
            fsGroupChangePolicy: OnRootMismatch
          volumes:
            - name: store
              persistentVolumeClaim:
                claimName: harness
          containers:
            - name: harness
              image: registry.example.com/my-project
              resources:
                requests: { cpu: '2', memory: 4Gi }
                limits: { memory: 4Gi }
              volumeMounts:
                - name: store
                  mountPath: &store /store
              # The variables of {{secret.NAME}}, if your target has any.
              envFrom:
                - secretRef: { name: harness, optional: true }
              env:
                - { name: STORE, value: *store }
                - { name: INDEXES, value: *indexes }
                - { name: MINUTES, value: '60' }
                # For replays, shrinking and reports, in each shard and in the merge.
                - { name: EXTRA_MINUTES, value: '20' }
                # As many as the processors above: a container sees all those of its machine.
                - { name: JOBS, value: '2' }
                - name: JOB_ID
                  valueFrom:
                    fieldRef:
                      fieldPath: metadata.labels['batch.kubernetes.io/controller-uid']
              command: [sh, -c]
              args:
                - |
                  # Only this shell gets the SIGTERM of an eviction. The harness needs it to heal its faults and stop cleanly.
                  trap 'kill $! && wait; exit 143' TERM
                  # Without npx, which would not pass the signal on.
                  harness() { node_modules/.bin/consistency-harness "$@" & wait $!; }
                  # The pods of a Job share its id, and each night has another Job.
                  seed=$(printf %s "$JOB_ID" | cksum | cut -d ' ' -f 1)
                  night=$STORE/nights/$JOB_ID
                  shard=$((JOB_COMPLETION_INDEX + 1))
                  shards=$((${INDEXES#0-} + 1))
                  mkdir -p "$night" "$STORE/results/campaigns" || exit 254

                  set -- campaign.yaml --minutes "$MINUTES" --seed "$seed" --name "night-$seed" --shard "$shard/$shards"
                  # A pod that replaces a lost one continues its work.
                  for folder in "$night/$shard"/campaigns/*; do
                    if [ -e "$folder/journal.jsonl" ]; then set -- --resume "$folder"; fi
                  done
                  harness campaign "$@" --extra-minutes "$EXTRA_MINUTES" --jobs "$JOBS" --store "$night/$shard"
                  code=$?
                  # These are results, which the merge judges.
                  case $code in 0 | 1 | 2 | 255) ;; *) exit $code ;; esac

                  # Each finished shard takes the first free place. Only one pod can create a link, and no place is left for the last.
                  for place in $(seq $((shards - 1))); do
                    ln -s "shard-$shard" "$night/ended-$place" 2>/dev/null
                    if [ "$(readlink "$night/ended-$place")" = "shard-$shard" ]; then exit 0; fi
                  done

                  find "$STORE/nights" -mindepth 1 -maxdepth 1 -mtime +3 -exec rm -rf {} +
                  find "$STORE/results/campaigns" -mindepth 1 -maxdepth 1 -mtime +14 -exec rm -rf {} +
                  harness clean --runs --older-than 14d --store "$STORE/results"
                  echo 'Merging all shards'
                  harness campaign merge "$night" --extra-minutes "$EXTRA_MINUTES" --store "$STORE/results"
