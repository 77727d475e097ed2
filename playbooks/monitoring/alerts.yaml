# Prometheus alert rules. Each rule links to its section of docs/runbooks.md. Validate changes with `promtool check rules`.
# The metrics come from `lvsctl metrics`, or from `metrics.port` or `metrics.textfile` in the topology; see docs/monitoring.md.
groups:
  - name: lvsctl
    rules:
      - alert: LvsSplitBrain
        expr: >-
          sum by (cluster, vrrp_instance) (lvs_vrrp_state{state="MASTER"} * on (job, instance) group_left (cluster) max by (job, instance, cluster) (lvs_agent_info)) > 1
        for: 5s
        labels: { severity: critical }
        annotations:
          summary: 'VRRP instance {{ $labels.vrrp_instance }} of cluster {{ $labels.cluster }} has {{ $value }} MASTERs'
          runbook: docs/runbooks.md#lvssplitbrain
      - alert: LvsNoMaster
        expr: >-
          sum by (cluster, vrrp_instance) (lvs_vrrp_state{state="MASTER"} * on (job, instance) group_left (cluster) max by (job, instance, cluster) (lvs_agent_info)) == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: 'VRRP instance {{ $labels.vrrp_instance }} of cluster {{ $labels.cluster }} has no MASTER: its VIPs are unreachable'
          runbook: docs/runbooks.md#lvsnomaster
      - alert: LvsDirectorSilent
        expr: >-
          time() - lvs_peer_last_heard_seconds > 60
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} no longer receives messages from director {{ $labels.peer }}'
          runbook: docs/runbooks.md#lvsdirectorsilent
      - alert: LvsVrrpProcessDown
        expr: >-
          lvs_vrrp_process_up == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'the VRRP process on {{ $labels.instance }} is not responding'
          runbook: docs/runbooks.md#lvsvrrpprocessdown
      - alert: LvsVrrpLate
        expr: >-
          lvs_vrrp_lateness_last_seconds > 0.1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'VRRP timers on {{ $labels.instance }} are firing {{ $value }}s late'
          runbook: docs/runbooks.md#lvsvrrplate
      - alert: LvsFlapping
        expr: >-
          increase(lvs_vrrp_transitions_total[10m]) > 4
        for: 0s
        labels: { severity: warning }
        annotations:
          summary: 'VRRP instance {{ $labels.vrrp_instance }} is flapping on {{ $labels.instance }}'
          runbook: docs/runbooks.md#lvsflapping
      - alert: LvsForeignVrrp
        expr: >-
          lvs_vrrp_strangers > 0 or lvs_vrrp_foreign_owners > 0
        for: 0s
        labels: { severity: critical }
        annotations:
          summary: 'an unknown host is using the VRID or a VIP of VRRP instance {{ $labels.vrrp_instance }}'
          runbook: docs/runbooks.md#lvsforeignvrrp
      - alert: LvsMasterCommandFailed
        expr: >-
          lvs_notify_master_failed == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'a notify command of {{ $labels.name }} has failed on its MASTER {{ $labels.instance }}: its VIPs may be unreachable'
          runbook: docs/runbooks.md#lvsmastercommandfailed
      - alert: LvsNoQuorum
        expr: >-
          lvs_service_quorum == 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: 'service {{ $labels.service }} has lost its quorum: too few realservers are healthy'
          runbook: docs/runbooks.md#lvsnoquorum
      - alert: LvsFailOpen
        expr: >-
          lvs_service_fail_open > 0
        for: 0s
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} realservers of service {{ $labels.service }} are failing their checks but still receive traffic (fail_open)'
          runbook: docs/runbooks.md#lvsfailopen
      - alert: LvsStandbysServe
        expr: >-
          max by (service) (lvs_service_standbys_serve) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'the standbys of service {{ $labels.service }} serve in place of its other realservers'
          runbook: docs/runbooks.md#lvsstandbysserve
      - alert: LvsSecondWriter
        expr: >-
          max by (service) (lvs_service_second_writers) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'two realservers claim the role in service {{ $labels.service }}'
          runbook: docs/runbooks.md#lvssecondwriter
      - alert: LvsRealserverDown
        expr: >-
          max by (service, realserver) (lvs_realserver_verdict{verdict="down"}) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'realserver {{ $labels.realserver }} is down in service {{ $labels.service }}'
          runbook: docs/runbooks.md#lvsrealserverdown
      - alert: LvsTableDiffers
        expr: >-
          lvs_ipvs_in_sync == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'the IPVS table on {{ $labels.instance }} does not match the configuration'
          runbook: docs/runbooks.md#lvstablediffers
      - alert: LvsConfigDiffers
        expr: >-
          max by (cluster) (lvs_config_generation * on (job, instance) group_left (cluster) max by (job, instance, cluster) (lvs_agent_info)) != min by (cluster) (lvs_config_generation * on (job, instance) group_left (cluster) max by (job, instance, cluster) (lvs_agent_info))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'the directors of cluster {{ $labels.cluster }} have different configurations'
          runbook: docs/runbooks.md#lvsconfigdiffers
      - alert: LvsForgottenDrain
        expr: >-
          lvs_override_weight == 0
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: 'realserver {{ $labels.realserver }} has been drained for more than a day'
          runbook: docs/runbooks.md#lvsforgottendrain
      - alert: LvsNoAgents
        expr: >-
          absent(lvs_agent_info)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Prometheus has no metrics from any director'
          runbook: docs/runbooks.md#lvsnoagents
      - alert: LvsAgentMissing
        expr: >-
          max by (job, instance, cluster, director) (max_over_time(lvs_agent_info[1d])) unless max by (job, instance, cluster, director) (lvs_agent_info) unless on (job, instance, director) lvs_director_up
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'the metrics of director {{ $labels.director }} of cluster {{ $labels.cluster }} have disappeared'
          runbook: docs/runbooks.md#lvsagentmissing
      - alert: LvsDirectorDown
        expr: >-
          lvs_director_up == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'the agent on director {{ $labels.director }} does not respond to lvsctl metrics'
          runbook: docs/runbooks.md#lvsdirectordown
      - alert: LvsVrrpFault
        expr: >-
          lvs_vrrp_state{state="FAULT"} == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'VRRP instance {{ $labels.vrrp_instance }} is in state FAULT on {{ $labels.instance }} and cannot take over'
          runbook: docs/runbooks.md#lvsvrrpfault
      - alert: LvsAlarms
        expr: >-
          lvs_alarms > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'the agent on {{ $labels.instance }} has {{ $value }} alarms; run lvsctl status'
          runbook: docs/runbooks.md#lvsalarms
      - alert: LvsMetricsStale
        expr: >-
          time() - lvs_state_timestamp_seconds > 300
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'the metrics on {{ $labels.instance }} are no longer updated, so the other alerts cannot fire'
          runbook: docs/runbooks.md#lvsmetricsstale
      - alert: LvsNotAnnounced
        expr: >-
          sum by (cluster, announcement) (lvs_bgp_announced * on (job, instance) group_left (cluster) max by (job, instance, cluster) (lvs_agent_info)) == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: 'no director of cluster {{ $labels.cluster }} announces {{ $labels.announcement }} to a router'
          runbook: docs/runbooks.md#lvsnotannounced
      - alert: LvsFewAnnouncers
        expr: >-
          (sum by (cluster, announcement) (lvs_bgp_announced * on (job, instance) group_left (cluster) max by (job, instance, cluster) (lvs_agent_info)) > 0) < max by (cluster, announcement) (lvs_bgp_min_directors * on (job, instance) group_left (cluster) max by (job, instance, cluster) (lvs_agent_info))
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'only {{ $value }} directors of cluster {{ $labels.cluster }} announce {{ $labels.announcement }}, which is below min_directors'
          runbook: docs/runbooks.md#lvsfewannouncers
      - alert: LvsRouteMissing
        expr: >-
          lvs_bgp_announced == 0 unless ignoring (announcement) lvs_bgp_withdrawn == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ or $labels.director $labels.instance }} does not announce {{ $labels.announcement }}'
          runbook: docs/runbooks.md#lvsroutemissing
      - alert: LvsBgpSessionDown
        expr: >-
          lvs_bgp_session_up == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'the BGP session of {{ or $labels.director $labels.instance }} with {{ $labels.router }} is down'
          runbook: docs/runbooks.md#lvsbgpsessiondown
      - alert: LvsBfdDown
        expr: >-
          lvs_bgp_bfd_up == 0 and lvs_bgp_session_up == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'the BGP session of {{ or $labels.director $labels.instance }} with {{ $labels.router }} is up without BFD'
          runbook: docs/runbooks.md#lvsbfddown
      - alert: LvsNoShare
        expr: >-
          (lvs_bgp_packets_per_second == 0 and lvs_bgp_announced == 1 and lvs_bgp_standby == 0) * on (job, instance) group_left (cluster) max by (job, instance, cluster) (lvs_agent_info) and on (cluster, announcement) max by (cluster, announcement) (lvs_bgp_connections_per_second * on (job, instance) group_left (cluster) max by (job, instance, cluster) (lvs_agent_info)) >= 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ or $labels.director $labels.instance }} announces {{ $labels.announcement }}, but gets none of its traffic'
          runbook: docs/runbooks.md#lvsnoshare
      - alert: LvsForgottenWithdrawal
        expr: >-
          lvs_bgp_withdrawn == 1
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: '{{ or $labels.director $labels.instance }} has been withdrawn for more than a day'
          runbook: docs/runbooks.md#lvsforgottenwithdrawal
      - alert: LvsDropsPackets
        expr: >-
          rate(lvs_director_dropped_packets_total[5m]) >= 5
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ or $labels.director $labels.instance }} drops {{ $value | humanize }} packets per second ({{ $labels.cause }} {{ $labels.interface }})'
          runbook: docs/runbooks.md#lvsdropspackets
      - alert: LvsCpuBusy
        expr: >-
          avg_over_time(lvs_director_busiest_core_ratio[5m]) > 0.9
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'a CPU core of {{ or $labels.director $labels.instance }} is almost always busy'
          runbook: docs/runbooks.md#lvscpubusy
      - alert: LvsConntrackFull
        expr: >-
          lvs_conntrack_fill_ratio > 0.8
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'the conntrack table of {{ or $labels.director $labels.instance }} is {{ $value | humanizePercentage }} full'
          runbook: docs/runbooks.md#lvsconntrackfull
      - alert: LvsConnectionTableFull
        expr: >-
          lvs_connection_table_fill_ratio >= 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'the IPVS connection table of {{ or $labels.director $labels.instance }} is too small for its entries'
          runbook: docs/runbooks.md#lvsconnectiontablefull
      - alert: LvsCheckLoss
        expr: >-
          max by (service, realserver) (lvs_check_loss_ratio) > 0.05 unless max by (service, realserver) (max_over_time(lvs_realserver_verdict{verdict!="up"}[10m])) == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the probes of {{ $labels.realserver }} fail in service {{ $labels.service }}, although it counts as up'
          runbook: docs/runbooks.md#lvscheckloss
      - alert: LvsCheckSlow
        expr: >-
          max by (service, realserver) (lvs_check_usual_latency_seconds) > 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'the probes of {{ $labels.realserver }} usually take {{ $value }}s in service {{ $labels.service }}'
          runbook: docs/runbooks.md#lvscheckslow
