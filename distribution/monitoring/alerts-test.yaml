# promtool test rules alerts-test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a failed thread, a failed task, and a task that failed long ago
    interval: 1m
    input_series:
      - series: 'blipmq_threads_failed_total{instance="a"}'
        values: '1x20'
      - series: 'blipmq_tasks_failed_total{instance="b"}'
        values: '0x15 1x5'
      - series: 'blipmq_tasks_failed_total{instance="c"}'
        values: '1x20'
    alert_rule_test:
      - alertname: BlipMQInternalFailure
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: a has had an internal failure
              description: See the errors in its log. If a thread has failed, restart the broker.
          - exp_labels: {severity: warning, instance: b}
            exp_annotations:
              summary: b has had an internal failure
              description: See the errors in its log. If a thread has failed, restart the broker.

  - name: a certificate near its end, and one that is renewed every few days
    interval: 1m
    input_series:
      - series: 'blipmq_certificate_expiry_seconds{instance="a",file="year.pem"}'
        values: '2000000x10'
      - series: 'blipmq_certificate_notice_seconds{instance="a",file="year.pem"}'
        values: '2592000x10'
      - series: 'blipmq_certificate_expiry_seconds{instance="a",file="week.pem"}'
        values: '200000x10'
      - series: 'blipmq_certificate_notice_seconds{instance="a",file="week.pem"}'
        values: '100800x10'
    alert_rule_test:
      - alertname: BlipMQCertificateExpires
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, file: year.pem}
            exp_annotations:
              summary: year.pem on a expires soon, or has expired
              description: Renew it and replace the file. The broker needs no restart.

  - interval: 1m
    input_series:
      - series: 'blipmq_stalled_seconds{instance="a",part="journal"}'
        values: '0x4 30 0'
      - series: 'blipmq_log_lines_dropped_total{instance="a"}'
        values: '0x4 9x20'
    alert_rule_test:
      - alertname: BlipMQStalled
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, part: journal}
            exp_annotations:
              summary: "a has stalled: journal"
              description: See /healthz for the cause and the fix.
      - alertname: BlipMQStalled
        eval_time: 6m
      - alertname: BlipMQLogLinesDropped
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: a is dropping log lines
              description: Check the program or file that takes the broker's standard output.
      - alertname: BlipMQLogLinesDropped
        eval_time: 20m
  - interval: 1m
    input_series:
      - series: 'blipmq_wal_healthy{instance="a"}'
        values: '1x5 0x20'
      - series: 'blipmq_wal_stored_bytes{instance="a"}'
        values: '90x25'
      - series: 'blipmq_wal_limit_bytes{instance="a"}'
        values: '100x25'
      - series: 'blipmq_wal_stored_bytes{instance="unlimited"}'
        values: '90x25'
      - series: 'blipmq_wal_limit_bytes{instance="unlimited"}'
        values: '0x25'
      - series: 'blipmq_dropped_damage_total{instance="a"}'
        values: '0x25'
    alert_rule_test:
      - alertname: BlipMQJournalRefusesMessages
        eval_time: 5m
      - alertname: BlipMQJournalRefusesMessages
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: a is refusing QoS 1 messages
              description: See /healthz for the cause and the fix. Usually the disk is full.
      - alertname: BlipMQJournalNearlyFull
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: a uses 90% of its journal
              description: When it is full, publishes are refused. blipmq_subscription_pinned_bytes shows which subscriptions hold the space.
      - alertname: BlipMQMessagesLost
        eval_time: 10m
  - interval: 1m
    input_series:
      - series: 'up{job="mq",instance="a"}'
        values: '1x3 0x20'
      - series: 'up{job="other",instance="b"}'
        values: '0x23'
      - series: 'blipmq_wal_healthy{job="mq",instance="a"}'
        values: '1x3 stale'
      - series: 'blipmq_connector_up{instance="c",kind="bridge",name="shop"}'
        values: '0x23'
      - series: 'blipmq_cluster_caught_up{instance="c"}'
        values: '1x17 0x5'
    alert_rule_test:
      - alertname: BlipMQDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: mq, instance: a}
            exp_annotations:
              summary: a is not responding
              description: The broker has stopped, or Prometheus cannot reach it.
      - alertname: BlipMQConnectorDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, instance: c, kind: bridge, name: shop}
            exp_annotations:
              summary: The bridge shop of c is not delivering
              description: Run blipmq explain for the cause. Meanwhile, messages wait or become dead letters.
      - alertname: BlipMQNodeNotCaughtUp
        eval_time: 20m
      - alertname: BlipMQNodeNotCaughtUp
        eval_time: 23m
        exp_alerts:
          - exp_labels: {severity: critical, instance: c}
            exp_annotations:
              summary: c cannot reach a leader, or is behind it
              description: See its /healthz for the cause. The cluster is unavailable without a majority of its nodes.
  - interval: 1m
    input_series:
      - series: 'blipmq_wal_limit_bytes{instance="a"}'
        values: '10240x20'
      - series: 'blipmq_mqtt_absent_session_held_bytes{instance="a",client="tablet"}'
        values: '2048x20'
      - series: 'blipmq_mqtt_absent_session_held_bytes{instance="a",client="lamp"}'
        values: '1000x20'
      - series: 'blipmq_wal_limit_bytes{instance="unlimited"}'
        values: '0x20'
      - series: 'blipmq_mqtt_absent_session_held_bytes{instance="unlimited",client="tablet"}'
        values: '2048x20'
    alert_rule_test:
      - alertname: BlipMQAbsentSessionFillsJournal
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, client: tablet}
            exp_annotations:
              summary: The offline MQTT client tablet holds 2kiB of the journal of a
              description: Delete its session, or set mqtt.max_session_expiry_ms or mqtt.max_queued_messages.
  - interval: 1m
    input_series:
      - {series: 'blipmq_wal_healthy{job="pending",instance="old"}', values: '1x3 stale'}
      - {series: 'blipmq_wal_healthy{job="crashing",instance="old"}', values: '1x3 stale'}
      - {series: 'up{job="crashing",instance="new"}', values: '_x5 0x15'}
      - {series: 'blipmq_wal_healthy{job="replaced",instance="old"}', values: '1x3 stale'}
      - {series: 'blipmq_wal_healthy{job="replaced",instance="new"}', values: '_x6 1x14'}
      - {series: 'blipmq_wal_healthy{job="down",instance="same"}', values: '1x3 stale'}
      - {series: 'up{job="down",instance="same"}', values: '1x3 0x17'}
    alert_rule_test:
      - {eval_time: 8m, alertname: BlipMQMissing}
      - eval_time: 20m
        alertname: BlipMQMissing
        exp_alerts:
          - exp_labels: {severity: critical, job: pending}
            exp_annotations:
              summary: No broker of the job pending is running
              description: &missing Check why its pod is pending or does not start. If you removed the broker, silence this alert for a day.
          - exp_labels: {severity: critical, job: crashing}
            exp_annotations:
              summary: No broker of the job crashing is running
              description: *missing
  - interval: 1m
    input_series:
      - {series: 'blipmq_subscription_dead_letters{topic="mail",subscription="mailer"}', values: '3x9 stale'}
    alert_rule_test:
      - eval_time: 6m
        alertname: BlipMQDeadLetters
        exp_alerts:
          - exp_labels: {severity: warning, topic: mail, subscription: mailer}
            exp_annotations:
              summary: "mailer of mail has dead letters: 3"
              description: blipmq dead-letters show prints the errors. Fix the cause, then resend or discard them.
      - {eval_time: 11m, alertname: BlipMQDeadLetters}
  - interval: 1m
    input_series:
      - {series: 'blipmq_subscription_failed_attempts_total{pattern="mail",subscription="broken"}', values: '0+20x10'}
      - {series: 'blipmq_subscription_successful_attempts_total{pattern="mail",subscription="broken"}', values: '0x10'}
      - {series: 'blipmq_subscription_failed_attempts_total{pattern="mail",subscription="busy"}', values: '0+20x10'}
      - {series: 'blipmq_subscription_successful_attempts_total{pattern="mail",subscription="busy"}', values: '0+900x10'}
    alert_rule_test:
      - eval_time: 8m
        alertname: BlipMQAttemptsFailing
        exp_alerts:
          - exp_labels: {severity: warning, pattern: mail, subscription: broken}
            exp_annotations:
              summary: Most attempts of broken of mail fail
              description: Find the error in a job's status or in the consumers' log.
  - interval: 5s
    input_series:
      - {series: 'blipmq_cluster_node_up{job="b",instance="n1",node="n2"}', values: '1x30'}
      - {series: 'blipmq_cluster_node_caught_up{job="b",instance="n1",node="n2"}', values: '1 0x30'}
      - {series: 'blipmq_cluster_node_up{job="b",instance="n1",node="n3"}', values: '1 0x30'}
      - {series: 'blipmq_cluster_node_caught_up{job="b",instance="n1",node="n3"}', values: '1 0x30'}
    alert_rule_test:
      - {eval_time: 0s, alertname: BlipMQNodeSilent}
      - eval_time: 1m
        alertname: BlipMQNodeSilent
        exp_alerts:
          - exp_labels: {severity: warning, job: b, node: n3}
            exp_annotations:
              summary: "Node n3 is not responding"
              description: "Start it, or repair the network, before another node fails."
      - eval_time: 1m
        alertname: BlipMQNodeBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: b, node: n2}
            exp_annotations:
              summary: "Node n2 is not caught up"
              description: "If it does not catch up, check its log, disk and network."

  - name: an open chord is no backlog
    interval: 1m
    input_series:
      - series: 'blipmq_subscription_oldest_unsettled_seconds{subscription="open-chords",pattern="results/celery/chords/+"}'
        values: '1200x10'
      - series: 'blipmq_subscription_oldest_unsettled_seconds{subscription="billing",pattern="orders"}'
        values: '1200x10'
    alert_rule_test:
      - eval_time: 6m
        alertname: BlipMQSubscriptionBehind
        exp_alerts:
          - exp_labels: {severity: warning, subscription: billing, pattern: orders}
            exp_annotations:
              summary: "billing of orders is 20m 0s behind"
              description: "Its consumers are slow, stuck or gone: see blipmq_subscription_consumers and _lag."
  - interval: 1m
    input_series:
      - series: 'blipmq_memory_used_bytes{instance="a"}'
        values: '95x20'
      - series: 'blipmq_memory_limit_bytes{instance="a"}'
        values: '100x20'
      - series: 'blipmq_memory_held_bytes{instance="a",holder="delayed"}'
        values: '80x20'
      - series: 'blipmq_memory_held_bytes{instance="a",holder="state"}'
        values: '15x20'
      - series: 'blipmq_memory_refused_total{instance="a",what="message"}'
        values: '0x10 3x10'
    alert_rule_test:
      - alertname: BlipMQMemoryNearlyFull
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: a uses 95% of its memory for messages
              description: >-
                The largest holder is delayed. Run blipmq explain --memory to see who holds it.
                Raise BLIPMQ_HEAP or drain the longest backlogs.
      - alertname: BlipMQMemoryFull
        eval_time: 9m
      - alertname: BlipMQMemoryFull
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, what: message}
            exp_annotations:
              summary: a is full, and refuses new messages
              description: The largest holder is delayed. Run blipmq explain to see who holds it.

  # State fills its share while most of the memory is free. On b, unused topics come and go.
  - interval: 1m
    input_series:
      - series: 'blipmq_memory_limit_bytes{instance="a"}'
        values: '1000x20'
      - series: 'blipmq_memory_state_limit_bytes{instance="a"}'
        values: '600x20'
      - series: 'blipmq_memory_held_bytes{instance="a",holder="state"}'
        values: '560x20'
      - series: 'blipmq_memory_held_bytes{instance="a",holder="history"}'
        values: '10x20'
      - series: 'blipmq_memory_limit_bytes{instance="b"}'
        values: '1000x20'
      - series: 'blipmq_memory_state_limit_bytes{instance="b"}'
        values: '875x20'
      - series: 'blipmq_memory_held_bytes{instance="b",holder="state"}'
        values: '814x20'
    alert_rule_test:
      - alertname: BlipMQStateNearlyFull
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: a is running out of memory for topics, sessions and retained messages
              description: Delete unused ones, give retained messages a TTL, or raise BLIPMQ_HEAP.

  - interval: 1m
    input_series:
      - series: 'blipmq_mqtt_sessions{instance="a"}'
        values: '89x10 90x10'
      - series: 'blipmq_mqtt_sessions_limit{instance="a"}'
        values: '100x20'
    alert_rule_test:
      - alertname: BlipMQSessionsNearlyFull
        eval_time: 10m
      - alertname: BlipMQSessionsNearlyFull
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: a keeps 90% of the MQTT sessions allowed
              description: Set mqtt.max_session_expiry_ms to end abandoned sessions, or raise mqtt.max_sessions.
