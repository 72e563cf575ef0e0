# Alerts for Prometheus: name this file under rule_files in prometheus.yml.
groups:
  - name: blipmq
    rules:
      - alert: BlipMQJournalRefusesMessages
        expr: blipmq_wal_healthy == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is refusing QoS 1 messages"
          description: "See /healthz for the cause and the fix. Usually the disk is full."

      - alert: BlipMQStalled
        expr: blipmq_stalled_seconds > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has stalled: {{ $labels.part }}"
          description: "See /healthz for the cause and the fix."

      - alert: BlipMQInternalFailure
        expr: blipmq_threads_failed_total > 0 or increase(blipmq_tasks_failed_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has had an internal failure"
          description: "See the errors in its log. If a thread has failed, restart the broker."

      - alert: BlipMQLogLinesDropped
        expr: increase(blipmq_log_lines_dropped_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is dropping log lines"
          description: "Check the program or file that takes the broker's standard output."

      - alert: BlipMQJournalDamaged
        expr: blipmq_wal_damaged_stretches > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has set aside damaged parts of its journal: {{ $value }}"
          description: "/healthz lists the files. Restore the lost records from a backup or accept the loss, then move the files away."

      - alert: BlipMQMessagesLost
        expr: increase(blipmq_dropped_damage_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} could not read messages from its journal"
          description: "blipmq_subscription_lost shows which groups missed them."

      - alert: BlipMQJournalNearlyFull
        expr: blipmq_wal_stored_bytes / (blipmq_wal_limit_bytes > 0) > 0.85
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its journal"
          description: "When it is full, publishes are refused. blipmq_subscription_pinned_bytes shows which subscriptions hold the space."

      - alert: BlipMQMemoryNearlyFull
        expr: blipmq_memory_used_bytes / blipmq_memory_limit_bytes > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory for messages"
          description: >-
            {{ with printf "topk(1, blipmq_memory_held_bytes{instance='%s'})" $labels.instance | query }}The largest holder is {{ . | first | label "holder" }}. {{ end }}Run blipmq explain --memory to see who holds it.
            Raise BLIPMQ_HEAP or drain the longest backlogs.

      # Unused topics are deleted when a sixteenth of the memory is left, so they never fire this.
      - alert: BlipMQStateNearlyFull
        expr: >-
          (blipmq_memory_state_limit_bytes - ignoring (holder) blipmq_memory_held_bytes{holder="state"})
          / blipmq_memory_limit_bytes < 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running out of memory for topics, sessions and retained messages"
          description: "Delete unused ones, give retained messages a TTL, or raise BLIPMQ_HEAP."

      - alert: BlipMQMemoryFull
        expr: increase(blipmq_memory_refused_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is full, and refuses new {{ if eq $labels.what \"state\" }}topics or subscriptions{{ else }}messages{{ end }}"
          description: >-
            {{ with printf "topk(1, blipmq_memory_held_bytes{instance='%s'})" $labels.instance | query }}The largest holder is {{ . | first | label "holder" }}. {{ end }}Run blipmq explain to see who holds it.

      # What consumers may take is yours to say.
      - alert: BlipMQSubscriptionBehind
        # Celery's group of open chords only keeps messages, and never has consumers.
        expr: >-
          blipmq_subscription_oldest_unsettled_seconds > 900 unless
          blipmq_subscription_oldest_unsettled_seconds{subscription="open-chords",pattern=~"results/celery/.*"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.subscription }} of {{ $labels.pattern }} is {{ $value | humanizeDuration }} behind"
          description: "Its consumers are slow, stuck or gone: see blipmq_subscription_consumers and _lag."

      - alert: BlipMQAttemptsFailing
        expr: >-
          increase(blipmq_subscription_failed_attempts_total[10m]) >= 10
          and increase(blipmq_subscription_failed_attempts_total[10m])
          > increase(blipmq_subscription_successful_attempts_total[10m])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Most attempts of {{ $labels.subscription }} of {{ $labels.pattern }} fail"
          description: "Find the error in a job's status or in the consumers' log."

      - alert: BlipMQScrapeLacksKey
        expr: blipmq_series_hidden > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} hides its topics, groups and connectors, so their alerts cannot fire"
          description: "Give the scrape job a key from: blipmq keys add prometheus --watch"

      - alert: BlipMQDeadLetters
        expr: blipmq_subscription_dead_letters > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.subscription }} of {{ $labels.topic }} has dead letters: {{ $value }}"
          description: "blipmq dead-letters show prints the errors. Fix the cause, then resend or discard them."

      - alert: BlipMQMessagesDropped
        expr: increase(blipmq_dropped_sub_queue_full_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} dropped messages that subscriptions had not read"
          description: "blipmq_topic_dropped_total shows the topics and the reasons."

      - alert: BlipMQSlowDisk
        expr: histogram_quantile(0.99, rate(blipmq_wal_fsync_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} waits {{ $value | humanizeDuration }} for its disk"
          description: "Confirmations that wait for a sync are delayed by as much. Check the disk."

      - alert: BlipMQConnectionsRefused
        expr: increase(blipmq_connections_refused_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is refusing connections"
          description: "There are more clients than server.max_connections."

      - alert: BlipMQSessionsNearlyFull
        expr: blipmq_mqtt_sessions / (blipmq_mqtt_sessions_limit > 0) >= 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps {{ $value | humanizePercentage }} of the MQTT sessions allowed"
          description: "Set mqtt.max_session_expiry_ms to end abandoned sessions, or raise mqtt.max_sessions."

      - alert: BlipMQClientsLoseMessages
        expr: sum by (instance, reason) (increase(blipmq_client_incidents_total{action="dropped"}[10m])) >= 5
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is dropping client messages: {{ $labels.reason }}"
          description: "blipmq explain and the log (event=dropped) name the clients."

      # A target that was a broker within the last day, whatever its job is called.
      - alert: BlipMQDown
        expr: up == 0 and on (job, instance) last_over_time(blipmq_wal_healthy[1d])
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not responding"
          description: "The broker has stopped, or Prometheus cannot reach it."

      # In Kubernetes, a replaced pod is a new target and a pending pod is none, so BlipMQDown sees neither.
      - alert: BlipMQMissing
        expr: >-
          group by (job, namespace) (last_over_time(blipmq_wal_healthy[1d]))
          unless on (job, namespace) blipmq_wal_healthy
          unless on (job, namespace) (up == 0 and on (job, instance) last_over_time(blipmq_wal_healthy[1d]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No broker of the job {{ $labels.job }} is running"
          description: "Check why its pod is pending or does not start. If you removed the broker, silence this alert for a day."

      - alert: BlipMQConnectorDown
        expr: blipmq_connector_up == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.kind }} {{ $labels.name }} of {{ $labels.instance }} is not delivering"
          description: "Run blipmq explain for the cause. Meanwhile, messages wait or become dead letters."

      # No "for": a node reports another one only after seconds. Silence these during an upgrade.
      - alert: BlipMQNodeSilent
        expr: min by (job, node) (blipmq_cluster_node_up) == 0
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} is not responding"
          description: "Start it, or repair the network, before another node fails."

      - alert: BlipMQNodeBehind
        expr: min by (job, node) (blipmq_cluster_node_caught_up == 0 and blipmq_cluster_node_up == 1) == 0
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} is not caught up"
          description: "If it does not catch up, check its log, disk and network."

      - alert: BlipMQClusterDegraded
        expr: blipmq_cluster_healthy == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports a persistent cluster problem"
          description: "Run blipmq cluster --check for details."

      - alert: BlipMQNodeNotCaughtUp
        expr: blipmq_cluster_caught_up == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot reach a leader, or is behind it"
          description: "See its /healthz for the cause. The cluster is unavailable without a majority of its nodes."

      - alert: BlipMQCertificateExpires
        expr: blipmq_certificate_expiry_seconds < blipmq_certificate_notice_seconds
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.file }} on {{ $labels.instance }} expires soon, or has expired"
          description: "Renew it and replace the file. The broker needs no restart."

      - alert: BlipMQFollowerBehind
        expr: min_over_time(blipmq_cluster_lag_entries[10m]) > 1000
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} remains at least {{ $value }} entries behind {{ $labels.instance }}"
          description: "Check that node, its disk and its network before another one fails."

      - alert: BlipMQLeaderChangesOften
        expr: increase(blipmq_cluster_elections_total[15m]) > 5
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports frequent leader changes"
          description: "The network or the disks stall for longer than cluster.election_timeout_ms."

      # A tenth of the journal's limit, or 1 GiB if it has none.
      - alert: BlipMQAbsentSessionFillsJournal
        expr: >-
          blipmq_mqtt_absent_session_held_bytes > on (job, instance) group_left ()
          ((blipmq_wal_limit_bytes > 0) / 10 or blipmq_wal_limit_bytes + 2^30)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The offline MQTT client {{ $labels.client }} holds {{ $value | humanize1024 }}B of the journal of {{ $labels.instance }}"
          description: "Delete its session, or set mqtt.max_session_expiry_ms or mqtt.max_queued_messages."
