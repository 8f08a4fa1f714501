/** All environment variables that configure masterd. Hadoop's configuration files can refer to others. */
export const ENVIRONMENT_VARIABLES = [
  "MASTERD_HOME",
  "MASTERD_CONF_DIR",
  "MASTERD_READY_FILE",
  "MASTERD_SESSION_FILE",
  "NOTIFY_SOCKET",
  "WATCHDOG_USEC",
  "WATCHDOG_PID",
  "FLINK_CONF_DIR",
  "FLINK_PID_DIR",
  "FLINK_LOG_DIR",
  "FLINK_SSH_OPTS",
  "MASTERD_SSH_PARALLEL",
  "MASTERD_SSH_TIMEOUT",
  "MASTERD_RESTART_TIMEOUT",
  "MAX_LOG_FILE_NUMBER",
  "ROOT_LOG_LEVEL",
  "HIGH_AVAILABILITY",
  "CONTAINER_ID",
  "ZOOKEEPER_HOME",
  "AWS_ACCESS_KEY_ID",
  "AWS_SECRET_ACCESS_KEY",
  "AWS_SESSION_TOKEN",
  "AWS_REGION",
  "AWS_DEFAULT_REGION",
  "AWS_ENDPOINT_URL_S3",
  "AWS_ENDPOINT_URL",
  "HADOOP_CONF_DIR",
  "HADOOP_USER_NAME",
  "HOME",
  "NO_COLOR",
  "TERM",
] as const;

export type EnvironmentVariable = typeof ENVIRONMENT_VARIABLES[number];

export type Environment = Readonly<Record<string, string | undefined>>;
