# Alert rules for Prometheus. Each names its page in docs/runbooks.md; `promtool check rules` and tests hold them right.
# Series come from `lvsctl metrics`, `metrics.port` or `metrics.textfile` of a topology: docs/observability.md.
groups:
  - name: lvsctl
    rules:
      - alert: LvsSplitBrain
        expr: >-
          sum by (cluster, vrrp_instance) (lvs_vrrp_state{state="MASTER"} * on (job, instance) group_left (cluster) max by (job, instance, cluster) (lvs_agent_info)) > 1
        for: 5s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.vrrp_instance }} of {{ $labels.cluster }} has {{ $value }} MASTERs'
          runbook: docs/runbooks.md#lvssplitbrain
      - alert: LvsNoMaster
        expr: >-
          sum by (cluster, vrrp_instance) (lvs_vrrp_state{state="MASTER"} * on (job, instance) group_left (cluster) max by (job, instance, cluster) (lvs_agent_info)) == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.vrrp_instance }} of {{ $labels.cluster }} has no MASTER: its addresses answer nobody'
          runbook: docs/runbooks.md#lvsnomaster
      - alert: LvsDirectorSilent
        expr: >-
          time() - lvs_peer_last_heard_seconds > 60
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.peer }} is not heard by {{ $labels.instance }} any more'
          runbook: docs/runbooks.md#lvsdirectorsilent
      - alert: LvsVrrpProcessDown
        expr: >-
          lvs_vrrp_process_up == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'the VRRP process of {{ $labels.instance }} does not answer'
          runbook: docs/runbooks.md#lvsvrrpprocessdown
      - alert: LvsVrrpLate
        expr: >-
          lvs_vrrp_lateness_last_seconds > 0.1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'timers of the VRRP process of {{ $labels.instance }} are {{ $value }}s late'
          runbook: docs/runbooks.md#lvsvrrplate
      - alert: LvsFlapping
        expr: >-
          increase(lvs_vrrp_transitions_total[10m]) > 4
        for: 0s
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.vrrp_instance }} changes its state again and again on {{ $labels.instance }}'
          runbook: docs/runbooks.md#lvsflapping
      - alert: LvsForeignVrrp
        expr: >-
          lvs_vrrp_strangers > 0 or lvs_vrrp_foreign_owners > 0
        for: 0s
        labels: { severity: critical }
        annotations:
          summary: 'somebody else uses the VRID or an address of {{ $labels.vrrp_instance }}'
          runbook: docs/runbooks.md#lvsforeignvrrp
      - alert: LvsNoQuorum
        expr: >-
          lvs_service_quorum == 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.service }} has too few living realservers'
          runbook: docs/runbooks.md#lvsnoquorum
      - alert: LvsFailOpen
        expr: >-
          lvs_service_fail_open > 0
        for: 0s
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} realservers of {{ $labels.service }} fail their checks and go on serving'
          runbook: docs/runbooks.md#lvsfailopen
      - alert: LvsRealserverDown
        expr: >-
          max by (service, realserver) (lvs_realserver_verdict{verdict="down"}) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.realserver }} is down for {{ $labels.service }}'
          runbook: docs/runbooks.md#lvsrealserverdown
      - alert: LvsTableDiffers
        expr: >-
          lvs_ipvs_in_sync == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'the IPVS table of {{ $labels.instance }} is not what it should be'
          runbook: docs/runbooks.md#lvstablediffers
      - alert: LvsConfigDiffers
        expr: >-
          max by (cluster) (lvs_config_generation * on (job, instance) group_left (cluster) max by (job, instance, cluster) (lvs_agent_info)) != min by (cluster) (lvs_config_generation * on (job, instance) group_left (cluster) max by (job, instance, cluster) (lvs_agent_info))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'the directors of {{ $labels.cluster }} have different configurations'
          runbook: docs/runbooks.md#lvsconfigdiffers
      - alert: LvsForgottenDrain
        expr: >-
          lvs_override_weight == 0
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.realserver }} has been drained for a day'
          runbook: docs/runbooks.md#lvsforgottendrain
