// deno-fmt-ignore-file
// @ts-nocheck: Only Deno resolves imports of text, so editors would report each line.
// The files that the single binary contains. `make manual` generates this list.
import LICENSE from "../../LICENSE" with { type: "text" };
import BIN_CLUSTER_STATUS_SH from "../../bin/cluster-status.sh" with { type: "text" };
import BIN_CONFIG_SH from "../../bin/config.sh" with { type: "text" };
import BIN_DEPLOY_CLUSTER_SH from "../../bin/deploy-cluster.sh" with { type: "text" };
import BIN_JOBMANAGER_SH from "../../bin/jobmanager.sh" with { type: "text" };
import BIN_LIB_SESSION_WATCH_SH from "../../bin/lib/session-watch.sh" with { type: "text" };
import BIN_MASTERD_DAEMON_SH from "../../bin/masterd-daemon.sh" with { type: "text" };
import BIN_ROLLING_RESTART_SH from "../../bin/rolling-restart.sh" with { type: "text" };
import BIN_START_CLUSTER_SH from "../../bin/start-cluster.sh" with { type: "text" };
import BIN_START_ZOOKEEPER_QUORUM_SH from "../../bin/start-zookeeper-quorum.sh" with { type: "text" };
import BIN_STOP_CLUSTER_SH from "../../bin/stop-cluster.sh" with { type: "text" };
import BIN_STOP_ZOOKEEPER_QUORUM_SH from "../../bin/stop-zookeeper-quorum.sh" with { type: "text" };
import BIN_TASKMANAGER_SH from "../../bin/taskmanager.sh" with { type: "text" };
import BIN_ZOOKEEPER_SH from "../../bin/zookeeper.sh" with { type: "text" };
import CONF_FLINK_CONF_YAML from "../../conf/flink-conf.yaml" with { type: "text" };
import CONF_HAPROXY_CFG from "../../conf/haproxy.cfg" with { type: "text" };
import CONF_MASTERS from "../../conf/masters" with { type: "text" };
import CONF_PROMETHEUS_MASTERD_RULES_YML from "../../conf/prometheus/masterd.rules.yml" with { type: "text" };
import CONF_PROMETHEUS_PROMETHEUS_YML from "../../conf/prometheus/prometheus.yml" with { type: "text" };
import CONF_SYSTEMD_MASTERD_FORWARD_SERVICE from "../../conf/systemd/masterd-forward@.service" with { type: "text" };
import CONF_SYSTEMD_MASTERD_JOBMANAGER_SERVICE from "../../conf/systemd/masterd-jobmanager@.service" with { type: "text" };
import CONF_SYSTEMD_MASTERD_RELEASE_SERVICE from "../../conf/systemd/masterd-release@.service" with { type: "text" };
import CONF_SYSTEMD_MASTERD_TASKMANAGER_SERVICE from "../../conf/systemd/masterd-taskmanager.service" with { type: "text" };
import CONF_SYSTEMD_MASTERD_ZOOKEEPER_SERVICE from "../../conf/systemd/masterd-zookeeper@.service" with { type: "text" };
import CONF_SYSTEMD_VIRTUAL_IP_CONF from "../../conf/systemd/virtual-ip.conf" with { type: "text" };
import CONF_SYSTEMD_WATCHDOG_CONF from "../../conf/systemd/watchdog.conf" with { type: "text" };
import CONF_WORKERS from "../../conf/workers" with { type: "text" };
import CONF_ZOO_CFG from "../../conf/zoo.cfg" with { type: "text" };
import DOCS_README_MD from "../../docs/README.md" with { type: "text" };
import DOCS_BACKUP_MD from "../../docs/backup.md" with { type: "text" };
import DOCS_CLIENTS_MD from "../../docs/clients.md" with { type: "text" };
import DOCS_DISKS_MD from "../../docs/disks.md" with { type: "text" };
import DOCS_DRBD_MD from "../../docs/drbd.md" with { type: "text" };
import DOCS_FAILOVER_TIME_MD from "../../docs/failover-time.md" with { type: "text" };
import DOCS_FENCING_MD from "../../docs/fencing.md" with { type: "text" };
import DOCS_FILES_MD from "../../docs/files.md" with { type: "text" };
import DOCS_FLINK_EXAMPLE_MD from "../../docs/flink-example.md" with { type: "text" };
import DOCS_FLINK_MD from "../../docs/flink.md" with { type: "text" };
import DOCS_GUARANTEES_MD from "../../docs/guarantees.md" with { type: "text" };
import DOCS_HOOKS_MD from "../../docs/hooks.md" with { type: "text" };
import DOCS_HOW_IT_WORKS_MD from "../../docs/how-it-works.md" with { type: "text" };
import DOCS_INSTALLATION_MD from "../../docs/installation.md" with { type: "text" };
import DOCS_INTERNALS_DEPLOYMENT_MD from "../../docs/internals/deployment.md" with { type: "text" };
import DOCS_INTERNALS_DEVELOPMENT_MD from "../../docs/internals/development.md" with { type: "text" };
import DOCS_INTERNALS_ELECTION_MD from "../../docs/internals/election.md" with { type: "text" };
import DOCS_INTERNALS_FENCING_MD from "../../docs/internals/fencing.md" with { type: "text" };
import DOCS_INTERNALS_GUARANTEES_MD from "../../docs/internals/guarantees.md" with { type: "text" };
import DOCS_INTERNALS_REPORTING_MD from "../../docs/internals/reporting.md" with { type: "text" };
import DOCS_INTERNALS_STATE_MD from "../../docs/internals/state.md" with { type: "text" };
import DOCS_INTERNALS_SUPERVISION_MD from "../../docs/internals/supervision.md" with { type: "text" };
import DOCS_MIGRATION_MD from "../../docs/migration.md" with { type: "text" };
import DOCS_MONITORING_MD from "../../docs/monitoring.md" with { type: "text" };
import DOCS_OCF_MD from "../../docs/ocf.md" with { type: "text" };
import DOCS_OPENAPI_YAML from "../../docs/openapi.yaml" with { type: "text" };
import DOCS_OPERATIONS_MD from "../../docs/operations.md" with { type: "text" };
import DOCS_PROGRAM_MD from "../../docs/program.md" with { type: "text" };
import DOCS_REFERENCE_BUILDING_MD from "../../docs/reference/building.md" with { type: "text" };
import DOCS_REFERENCE_COMMANDS_MD from "../../docs/reference/commands.md" with { type: "text" };
import DOCS_REFERENCE_CONFIGURATION_MD from "../../docs/reference/configuration.md" with { type: "text" };
import DOCS_REFERENCE_FINDINGS_MD from "../../docs/reference/findings.md" with { type: "text" };
import DOCS_REFERENCE_FLINK_MD from "../../docs/reference/flink.md" with { type: "text" };
import DOCS_REFERENCE_HOSTS_MD from "../../docs/reference/hosts.md" with { type: "text" };
import DOCS_REFERENCE_HTTP_API_MD from "../../docs/reference/http-api.md" with { type: "text" };
import DOCS_REFERENCE_METRICS_MD from "../../docs/reference/metrics.md" with { type: "text" };
import DOCS_REFERENCE_PERFORMANCE_MD from "../../docs/reference/performance.md" with { type: "text" };
import DOCS_REFERENCE_REPORTS_MD from "../../docs/reference/reports.md" with { type: "text" };
import DOCS_REFERENCE_STORAGE_MD from "../../docs/reference/storage.md" with { type: "text" };
import DOCS_REFERENCE_ZOOKEEPER_MD from "../../docs/reference/zookeeper.md" with { type: "text" };
import DOCS_RUN_MD from "../../docs/run.md" with { type: "text" };
import DOCS_SECURITY_MD from "../../docs/security.md" with { type: "text" };
import DOCS_TROUBLESHOOTING_MD from "../../docs/troubleshooting.md" with { type: "text" };
import DOCS_TUTORIAL_MD from "../../docs/tutorial.md" with { type: "text" };
import DOCS_UPGRADE_MD from "../../docs/upgrade.md" with { type: "text" };
import DOCS_WHO_LEADS_MD from "../../docs/who-leads.md" with { type: "text" };
import EXAMPLES_ANSIBLE_README_MD from "../../examples/ansible/README.md" with { type: "text" };
import EXAMPLES_ANSIBLE_APPLY_YML from "../../examples/ansible/apply.yml" with { type: "text" };
import EXAMPLES_ANSIBLE_INVENTORY from "../../examples/ansible/inventory" with { type: "text" };
import EXAMPLES_ANSIBLE_MASTERD_YML from "../../examples/ansible/masterd.yml" with { type: "text" };
import EXAMPLES_FLINK_README_MD from "../../examples/flink/README.md" with { type: "text" };
import EXAMPLES_FLINK_FLINK_RESUME_SERVICE from "../../examples/flink/flink-resume.service" with { type: "text" };
import EXAMPLES_FLINK_FLINK_RESUME_TIMER from "../../examples/flink/flink-resume.timer" with { type: "text" };
import EXAMPLES_FLINK_FLINK_SAVEPOINT_SERVICE from "../../examples/flink/flink-savepoint.service" with { type: "text" };
import EXAMPLES_FLINK_FLINK_SAVEPOINT_TIMER from "../../examples/flink/flink-savepoint.timer" with { type: "text" };
import EXAMPLES_FLINK_RESUME_SH from "../../examples/flink/resume.sh" with { type: "text" };
import EXAMPLES_FLINK_SAVEPOINT_SH from "../../examples/flink/savepoint.sh" with { type: "text" };
import EXAMPLES_FLOATING_IP_README_MD from "../../examples/floating-ip/README.md" with { type: "text" };
import EXAMPLES_HAPROXY_README_MD from "../../examples/haproxy/README.md" with { type: "text" };
import EXAMPLES_HAPROXY_PROXY_CFG from "../../examples/haproxy/proxy.cfg" with { type: "text" };
import EXAMPLES_HAPROXY_SETTINGS_YAML from "../../examples/haproxy/settings.yaml" with { type: "text" };
import EXAMPLES_NFS_README_MD from "../../examples/nfs/README.md" with { type: "text" };
import EXAMPLES_NFS_FAILOVER_CONF from "../../examples/nfs/failover.conf" with { type: "text" };
import EXAMPLES_NFS_NFS_VOLUME_SERVICE from "../../examples/nfs/nfs-volume.service" with { type: "text" };
import EXAMPLES_NFS_ONE_NAME_CONF from "../../examples/nfs/one-name.conf" with { type: "text" };
import EXAMPLES_NGINX_README_MD from "../../examples/nginx/README.md" with { type: "text" };
import EXAMPLES_NGINX_NGINX_CONF from "../../examples/nginx/nginx.conf" with { type: "text" };
import EXAMPLES_NGINX_SETTINGS_YAML from "../../examples/nginx/settings.yaml" with { type: "text" };
import EXAMPLES_NOTIFY_MAIL_SH from "../../examples/notify/mail.sh" with { type: "text" };
import EXAMPLES_NOTIFY_WEBHOOK_SH from "../../examples/notify/webhook.sh" with { type: "text" };
import EXAMPLES_OCF_OCF_PROBE_SERVICE from "../../examples/ocf/ocf-probe.service" with { type: "text" };
import EXAMPLES_OCF_OCF_RUN_SH from "../../examples/ocf/ocf-run.sh" with { type: "text" };
import EXAMPLES_OCF_OCF_SERVICE from "../../examples/ocf/ocf@.service" with { type: "text" };
import EXAMPLES_POSTGRESQL_README_MD from "../../examples/postgresql/README.md" with { type: "text" };
import EXAMPLES_POSTGRESQL_SETTINGS_YAML from "../../examples/postgresql/settings.yaml" with { type: "text" };
import EXAMPLES_QUEUE_README_MD from "../../examples/queue/README.md" with { type: "text" };
import EXAMPLES_QUEUE_CONF_FLINK_CONF_YAML from "../../examples/queue/conf/flink-conf.yaml" with { type: "text" };
import EXAMPLES_QUEUE_CONF_MASTERS from "../../examples/queue/conf/masters" with { type: "text" };
import EXAMPLES_QUEUE_CONF_WORKERS from "../../examples/queue/conf/workers" with { type: "text" };
import EXAMPLES_QUEUE_CONF_ZOO_CFG from "../../examples/queue/conf/zoo.cfg" with { type: "text" };
import EXAMPLES_QUEUE_MASTER_MJS from "../../examples/queue/master.mjs" with { type: "text" };
import EXAMPLES_QUEUE_SETTINGS_YAML from "../../examples/queue/settings.yaml" with { type: "text" };
import EXAMPLES_QUEUE_WORKER_MJS from "../../examples/queue/worker.mjs" with { type: "text" };
import EXAMPLES_REDIS_README_MD from "../../examples/redis/README.md" with { type: "text" };
import EXAMPLES_REDIS_CONF_FLINK_CONF_YAML from "../../examples/redis/conf/flink-conf.yaml" with { type: "text" };
import EXAMPLES_REDIS_CONF_MASTERS from "../../examples/redis/conf/masters" with { type: "text" };
import EXAMPLES_REDIS_CONF_WORKERS from "../../examples/redis/conf/workers" with { type: "text" };
import EXAMPLES_REDIS_CONF_ZOO_CFG from "../../examples/redis/conf/zoo.cfg" with { type: "text" };
import EXAMPLES_REDIS_REDIS_CONF from "../../examples/redis/redis.conf" with { type: "text" };
import EXAMPLES_REDIS_SETTINGS_YAML from "../../examples/redis/settings.yaml" with { type: "text" };
import EXAMPLES_SCHEDULED_JOB_README_MD from "../../examples/scheduled-job/README.md" with { type: "text" };
import EXAMPLES_SCHEDULED_JOB_EVERY_SH from "../../examples/scheduled-job/every.sh" with { type: "text" };
import EXAMPLES_SCHEDULED_JOB_SETTINGS_YAML from "../../examples/scheduled-job/settings.yaml" with { type: "text" };
import EXAMPLES_SYSTEMD_UNIT_README_MD from "../../examples/systemd-unit/README.md" with { type: "text" };
import EXAMPLES_SYSTEMD_UNIT_MASTERD_UNIT_SH from "../../examples/systemd-unit/masterd-unit.sh" with { type: "text" };
import EXAMPLES_SYSTEMD_UNIT_MASTERD_RULES from "../../examples/systemd-unit/masterd.rules" with { type: "text" };
import EXAMPLES_SYSTEMD_UNIT_SETTINGS_YAML from "../../examples/systemd-unit/settings.yaml" with { type: "text" };
import THIRD_PARTY_NOTICES from "../../third_party/NOTICES" with { type: "text" };

export const BUNDLED_FILES: Readonly<Record<string, string>> = {
  "LICENSE": LICENSE,
  "bin/cluster-status.sh": BIN_CLUSTER_STATUS_SH,
  "bin/config.sh": BIN_CONFIG_SH,
  "bin/deploy-cluster.sh": BIN_DEPLOY_CLUSTER_SH,
  "bin/jobmanager.sh": BIN_JOBMANAGER_SH,
  "bin/lib/session-watch.sh": BIN_LIB_SESSION_WATCH_SH,
  "bin/masterd-daemon.sh": BIN_MASTERD_DAEMON_SH,
  "bin/rolling-restart.sh": BIN_ROLLING_RESTART_SH,
  "bin/start-cluster.sh": BIN_START_CLUSTER_SH,
  "bin/start-zookeeper-quorum.sh": BIN_START_ZOOKEEPER_QUORUM_SH,
  "bin/stop-cluster.sh": BIN_STOP_CLUSTER_SH,
  "bin/stop-zookeeper-quorum.sh": BIN_STOP_ZOOKEEPER_QUORUM_SH,
  "bin/taskmanager.sh": BIN_TASKMANAGER_SH,
  "bin/zookeeper.sh": BIN_ZOOKEEPER_SH,
  "conf.example/flink-conf.yaml": CONF_FLINK_CONF_YAML,
  "conf.example/haproxy.cfg": CONF_HAPROXY_CFG,
  "conf.example/masters": CONF_MASTERS,
  "conf.example/prometheus/masterd.rules.yml": CONF_PROMETHEUS_MASTERD_RULES_YML,
  "conf.example/prometheus/prometheus.yml": CONF_PROMETHEUS_PROMETHEUS_YML,
  "conf.example/systemd/masterd-forward@.service": CONF_SYSTEMD_MASTERD_FORWARD_SERVICE,
  "conf.example/systemd/masterd-jobmanager@.service": CONF_SYSTEMD_MASTERD_JOBMANAGER_SERVICE,
  "conf.example/systemd/masterd-release@.service": CONF_SYSTEMD_MASTERD_RELEASE_SERVICE,
  "conf.example/systemd/masterd-taskmanager.service": CONF_SYSTEMD_MASTERD_TASKMANAGER_SERVICE,
  "conf.example/systemd/masterd-zookeeper@.service": CONF_SYSTEMD_MASTERD_ZOOKEEPER_SERVICE,
  "conf.example/systemd/virtual-ip.conf": CONF_SYSTEMD_VIRTUAL_IP_CONF,
  "conf.example/systemd/watchdog.conf": CONF_SYSTEMD_WATCHDOG_CONF,
  "conf.example/workers": CONF_WORKERS,
  "conf.example/zoo.cfg": CONF_ZOO_CFG,
  "docs/README.md": DOCS_README_MD,
  "docs/backup.md": DOCS_BACKUP_MD,
  "docs/clients.md": DOCS_CLIENTS_MD,
  "docs/disks.md": DOCS_DISKS_MD,
  "docs/drbd.md": DOCS_DRBD_MD,
  "docs/failover-time.md": DOCS_FAILOVER_TIME_MD,
  "docs/fencing.md": DOCS_FENCING_MD,
  "docs/files.md": DOCS_FILES_MD,
  "docs/flink-example.md": DOCS_FLINK_EXAMPLE_MD,
  "docs/flink.md": DOCS_FLINK_MD,
  "docs/guarantees.md": DOCS_GUARANTEES_MD,
  "docs/hooks.md": DOCS_HOOKS_MD,
  "docs/how-it-works.md": DOCS_HOW_IT_WORKS_MD,
  "docs/installation.md": DOCS_INSTALLATION_MD,
  "docs/internals/deployment.md": DOCS_INTERNALS_DEPLOYMENT_MD,
  "docs/internals/development.md": DOCS_INTERNALS_DEVELOPMENT_MD,
  "docs/internals/election.md": DOCS_INTERNALS_ELECTION_MD,
  "docs/internals/fencing.md": DOCS_INTERNALS_FENCING_MD,
  "docs/internals/guarantees.md": DOCS_INTERNALS_GUARANTEES_MD,
  "docs/internals/reporting.md": DOCS_INTERNALS_REPORTING_MD,
  "docs/internals/state.md": DOCS_INTERNALS_STATE_MD,
  "docs/internals/supervision.md": DOCS_INTERNALS_SUPERVISION_MD,
  "docs/migration.md": DOCS_MIGRATION_MD,
  "docs/monitoring.md": DOCS_MONITORING_MD,
  "docs/ocf.md": DOCS_OCF_MD,
  "docs/openapi.yaml": DOCS_OPENAPI_YAML,
  "docs/operations.md": DOCS_OPERATIONS_MD,
  "docs/program.md": DOCS_PROGRAM_MD,
  "docs/reference/building.md": DOCS_REFERENCE_BUILDING_MD,
  "docs/reference/commands.md": DOCS_REFERENCE_COMMANDS_MD,
  "docs/reference/configuration.md": DOCS_REFERENCE_CONFIGURATION_MD,
  "docs/reference/findings.md": DOCS_REFERENCE_FINDINGS_MD,
  "docs/reference/flink.md": DOCS_REFERENCE_FLINK_MD,
  "docs/reference/hosts.md": DOCS_REFERENCE_HOSTS_MD,
  "docs/reference/http-api.md": DOCS_REFERENCE_HTTP_API_MD,
  "docs/reference/metrics.md": DOCS_REFERENCE_METRICS_MD,
  "docs/reference/performance.md": DOCS_REFERENCE_PERFORMANCE_MD,
  "docs/reference/reports.md": DOCS_REFERENCE_REPORTS_MD,
  "docs/reference/storage.md": DOCS_REFERENCE_STORAGE_MD,
  "docs/reference/zookeeper.md": DOCS_REFERENCE_ZOOKEEPER_MD,
  "docs/run.md": DOCS_RUN_MD,
  "docs/security.md": DOCS_SECURITY_MD,
  "docs/troubleshooting.md": DOCS_TROUBLESHOOTING_MD,
  "docs/tutorial.md": DOCS_TUTORIAL_MD,
  "docs/upgrade.md": DOCS_UPGRADE_MD,
  "docs/who-leads.md": DOCS_WHO_LEADS_MD,
  "examples/ansible/README.md": EXAMPLES_ANSIBLE_README_MD,
  "examples/ansible/apply.yml": EXAMPLES_ANSIBLE_APPLY_YML,
  "examples/ansible/inventory": EXAMPLES_ANSIBLE_INVENTORY,
  "examples/ansible/masterd.yml": EXAMPLES_ANSIBLE_MASTERD_YML,
  "examples/flink/README.md": EXAMPLES_FLINK_README_MD,
  "examples/flink/flink-resume.service": EXAMPLES_FLINK_FLINK_RESUME_SERVICE,
  "examples/flink/flink-resume.timer": EXAMPLES_FLINK_FLINK_RESUME_TIMER,
  "examples/flink/flink-savepoint.service": EXAMPLES_FLINK_FLINK_SAVEPOINT_SERVICE,
  "examples/flink/flink-savepoint.timer": EXAMPLES_FLINK_FLINK_SAVEPOINT_TIMER,
  "examples/flink/resume.sh": EXAMPLES_FLINK_RESUME_SH,
  "examples/flink/savepoint.sh": EXAMPLES_FLINK_SAVEPOINT_SH,
  "examples/floating-ip/README.md": EXAMPLES_FLOATING_IP_README_MD,
  "examples/haproxy/README.md": EXAMPLES_HAPROXY_README_MD,
  "examples/haproxy/proxy.cfg": EXAMPLES_HAPROXY_PROXY_CFG,
  "examples/haproxy/settings.yaml": EXAMPLES_HAPROXY_SETTINGS_YAML,
  "examples/nfs/README.md": EXAMPLES_NFS_README_MD,
  "examples/nfs/failover.conf": EXAMPLES_NFS_FAILOVER_CONF,
  "examples/nfs/nfs-volume.service": EXAMPLES_NFS_NFS_VOLUME_SERVICE,
  "examples/nfs/one-name.conf": EXAMPLES_NFS_ONE_NAME_CONF,
  "examples/nginx/README.md": EXAMPLES_NGINX_README_MD,
  "examples/nginx/nginx.conf": EXAMPLES_NGINX_NGINX_CONF,
  "examples/nginx/settings.yaml": EXAMPLES_NGINX_SETTINGS_YAML,
  "examples/notify/mail.sh": EXAMPLES_NOTIFY_MAIL_SH,
  "examples/notify/webhook.sh": EXAMPLES_NOTIFY_WEBHOOK_SH,
  "examples/ocf/ocf-probe.service": EXAMPLES_OCF_OCF_PROBE_SERVICE,
  "examples/ocf/ocf-run.sh": EXAMPLES_OCF_OCF_RUN_SH,
  "examples/ocf/ocf@.service": EXAMPLES_OCF_OCF_SERVICE,
  "examples/postgresql/README.md": EXAMPLES_POSTGRESQL_README_MD,
  "examples/postgresql/settings.yaml": EXAMPLES_POSTGRESQL_SETTINGS_YAML,
  "examples/queue/README.md": EXAMPLES_QUEUE_README_MD,
  "examples/queue/conf/flink-conf.yaml": EXAMPLES_QUEUE_CONF_FLINK_CONF_YAML,
  "examples/queue/conf/masters": EXAMPLES_QUEUE_CONF_MASTERS,
  "examples/queue/conf/workers": EXAMPLES_QUEUE_CONF_WORKERS,
  "examples/queue/conf/zoo.cfg": EXAMPLES_QUEUE_CONF_ZOO_CFG,
  "examples/queue/master.mjs": EXAMPLES_QUEUE_MASTER_MJS,
  "examples/queue/settings.yaml": EXAMPLES_QUEUE_SETTINGS_YAML,
  "examples/queue/worker.mjs": EXAMPLES_QUEUE_WORKER_MJS,
  "examples/redis/README.md": EXAMPLES_REDIS_README_MD,
  "examples/redis/conf/flink-conf.yaml": EXAMPLES_REDIS_CONF_FLINK_CONF_YAML,
  "examples/redis/conf/masters": EXAMPLES_REDIS_CONF_MASTERS,
  "examples/redis/conf/workers": EXAMPLES_REDIS_CONF_WORKERS,
  "examples/redis/conf/zoo.cfg": EXAMPLES_REDIS_CONF_ZOO_CFG,
  "examples/redis/redis.conf": EXAMPLES_REDIS_REDIS_CONF,
  "examples/redis/settings.yaml": EXAMPLES_REDIS_SETTINGS_YAML,
  "examples/scheduled-job/README.md": EXAMPLES_SCHEDULED_JOB_README_MD,
  "examples/scheduled-job/every.sh": EXAMPLES_SCHEDULED_JOB_EVERY_SH,
  "examples/scheduled-job/settings.yaml": EXAMPLES_SCHEDULED_JOB_SETTINGS_YAML,
  "examples/systemd-unit/README.md": EXAMPLES_SYSTEMD_UNIT_README_MD,
  "examples/systemd-unit/masterd-unit.sh": EXAMPLES_SYSTEMD_UNIT_MASTERD_UNIT_SH,
  "examples/systemd-unit/masterd.rules": EXAMPLES_SYSTEMD_UNIT_MASTERD_RULES,
  "examples/systemd-unit/settings.yaml": EXAMPLES_SYSTEMD_UNIT_SETTINGS_YAML,
  "third_party/NOTICES": THIRD_PARTY_NOTICES,
};
