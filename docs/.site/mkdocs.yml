# The manual as a site. docs/internals/testing.md#the-site says how to build it.
site_name: Ottla
docs_dir: ..
site_dir: ../../target/site
strict: true
hooks: [repository_links.py]

theme:
  name: material
  font: false
  features: [content.code.copy, navigation.footer, navigation.tabs, search.highlight]

markdown_extensions:
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # GitHub's anchors
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - name: mermaid
          class: mermaid
          format: !!python/name:pymdownx.superfences.fence_code_format

validation:
  omitted_files: warn
  unrecognized_links: warn
  anchors: warn

not_in_nav: |
  /decisions/0*.md
  /repository/

nav:
  - Overview:
    - README.md
    - comparison.md
    - guarantees.md
    - faq.md
    - glossary.md
  - Start:
    - start/local.md
    - start/containers.md
    - start/pytest.md
    - start/kubernetes.md
    - start/production.md
    - start/monitoring.md
    - start/gitops.md
    - start/pull-requests.md
    - start/profiles.md
    - start/console.md
    - start/console-connectors.md
    - start/stream-processing.md
  - Operate:
    - operations/README.md
    - Applications and teams:
      - operations/add-a-user.md
      - operations/expose-a-listener.md
      - operations/users-in-other-namespaces.md
      - operations/connectors.md
      - operations/clients.md
      - operations/adopt-topics.md
      - operations/adopt-users.md
      - operations/export.md
    - Changes:
      - operations/upgrade.md
      - operations/change-configuration.md
      - operations/restart.md
      - operations/approve-changes.md
      - operations/hold-changes.md
      - operations/stop-and-start.md
      - operations/uninstall.md
    - Capacity:
      - operations/scale-brokers.md
      - operations/change-pools.md
      - operations/change-replicas.md
      - operations/use-several-volumes.md
      - operations/measure-a-cluster.md
      - operations/networks.md
    - Backup and restore:
      - operations/back-up.md
      - operations/restore-a-topic.md
      - runbooks/restore-from-a-bucket.md
      - runbooks/restore.md
      - operations/copy-a-backup.md
      - operations/manage-a-bucket.md
    - Disaster recovery:
      - operations/disaster-recovery.md
      - operations/active-active.md
      - operations/links-across-namespaces.md
    - Maintenance:
      - operations/drain-a-node.md
      - operations/fence-a-broker.md
      - operations/replace-a-volume.md
      - operations/repair-corrupt-records.md
      - operations/without-kubernetes.md
    - Security:
      - operations/secure-a-listener.md
      - operations/turn-on-authorization.md
      - operations/rotate-a-password.md
      - operations/use-service-accounts.md
      - operations/use-oauth.md
      - operations/use-kerberos.md
      - operations/delegation-tokens.md
      - operations/audit-log.md
    - Certificates:
      - operations/use-your-own-certificates.md
      - operations/renew-certificates.md
      - operations/revoke-a-certificate.md
      - operations/replace-a-ca.md
  - Migrate:
    - migrate/README.md
    - migrate/with-a-link.md
    - migrate/in-place.md
    - migrate/step-by-step.md
    - migrate/from-strimzi.md
    - migrate/keep-clients.md
    - migrate/client-certificates.md
    - migrate/connect.md
    - migrate/from-mirrormaker2.md
    - migrate/commands.md
  - Troubleshoot:
    - runbooks/README.md
    - runbooks/alerts.md
    - runbooks/unavailable-cluster.md
    - runbooks/pod-not-starting.md
    - runbooks/out-of-memory.md
    - runbooks/full-disk.md
    - runbooks/volume-problems.md
    - runbooks/stuck-operator.md
    - runbooks/report-a-bug.md
  - Concepts:
    - Clusters:
      - concepts/operator.md
      - concepts/listeners.md
      - concepts/pods.md
      - concepts/workloads.md
      - concepts/volumes.md
      - concepts/disk-space.md
      - concepts/memory.md
      - concepts/balancing.md
      - concepts/external-clusters.md
    - Topics and clients:
      - concepts/topics.md
      - concepts/topic-policies.md
      - concepts/users.md
      - concepts/consumer-groups.md
      - concepts/share-groups.md
      - concepts/dead-letter-queues.md
      - concepts/group-configs.md
      - concepts/transactions.md
      - concepts/schema-registry.md
      - concepts/schemas.md
      - concepts/connect.md
    - Keeping data:
      - concepts/durability.md
      - concepts/tiered-storage.md
      - concepts/backup.md
      - concepts/restore.md
      - concepts/zones.md
      - concepts/mirroring.md
  - Reference:
    - Resource fields: reference/resources.md
    - Conditions and reasons: reference/conditions.md
    - Configuration: reference/configuration.md
    - Commands: reference/commands.md
    - APIs and versions: reference/apis.md
    - Helm chart: repository/charts/ottla/README.md
    - reference/command-line.md
    - reference/problems.md
    - reference/manifests.md
    - reference/plans.md
    - reference/container.md
    - reference/security.md
    - reference/mirror-links.md
    - reference/mirror-rules.md
    - reference/schema-registry.md
    - reference/metrics.md
    - reference/logging.md
    - reference/audit-events.md
    - reference/limits.md
    - reference/platforms.md
    - reference/upgrade-notes.md
    - reference/benchmarks.md
    - differences.md
  - Internals:
    - ARCHITECTURE.md
    - repository/CONTRIBUTING.md
    - decisions/README.md
    - internals/builds.md
    - internals/testing.md
    - internals/simulation.md
    - internals/interleavings.md
    - internals/histories.md
    - internals/performance.md
    - internals/releasing.md
    - internals/operator-problems.md
    - internals/security-problems.md
