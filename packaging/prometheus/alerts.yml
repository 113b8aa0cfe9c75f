# Alert rules for Prometheus. Scrape all nodes of a cluster in one job, and each cluster in a job of its own.
# `promtool test rules alerts-test.yml` tests them.
groups:
  - name: systole
    rules:
      - alert: ClusterHostUnreachable
        expr: |
          up == 0
          and on (job) count by (job) (last_over_time(systole_build_info[1d]))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "pcsd on {{ $labels.instance }} does not answer. Check the host, and: systemctl status pcsd"
      - alert: ClusterNotRunning
        expr: ha_cluster_scrape_success{collector="pacemaker"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The cluster is not running on {{ $labels.instance }}. Start it there: pcs cluster start"
      - alert: ClusterNoQuorum
        expr: ha_cluster_corosync_quorate == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no quorum. See: pcs status quorum"
      - alert: ClusterQuorumDeviceNotVoting
        expr: systole_quorum_device_voting == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The quorum device {{ $labels.device }} does not vote for {{ $labels.instance }}. See: pcs status"
      - alert: ClusterCriticalProblem
        expr: max by (job, kind) (systole_problems{severity="critical"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The cluster has a critical problem: {{ $labels.kind }}. See: pcs status"
      - alert: ClusterNodeOffline
        expr: max by (job, node) (ha_cluster_pacemaker_nodes{status="online"}) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} is offline. See: pcs status"
      - alert: ClusterLinkDown
        expr: |
          min by (job, node, link) (
            systole_link_up
            and on (job, instance, node) ha_cluster_corosync_member_votes
          ) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Link {{ $labels.link }} of {{ $labels.node }} is down. See: corosync-cfgtool -s"
      - alert: ClusterResourceFailed
        expr: max by (job, resource) (ha_cluster_pacemaker_resources{status=~"failed|blocked"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Resource {{ $labels.resource }} has failed. See: pcs resource explain {{ $labels.resource }}"
      - alert: ClusterResourceExcluded
        expr: |
          count by (job, node, resource) (
            ha_cluster_pacemaker_fail_count >= (ha_cluster_pacemaker_migration_threshold > 0)
          )
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Failures keep {{ $labels.resource }} off {{ $labels.node }}. After the repair: pcs resource cleanup {{ $labels.resource }}"
      - alert: ClusterNodeFenced
        expr: max by (job, node) (increase(systole_fencings_total{result="done"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} was fenced. See: pcs status history {{ $labels.node }}"
      - alert: ClusterFencingFailed
        expr: max by (job, node) (increase(systole_fencings_total{result="failed"}[15m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "The fencing of {{ $labels.node }} has failed. See: pcs stonith history"
      - alert: ClusterFencingDisabled
        expr: max by (job) (ha_cluster_pacemaker_stonith_enabled) == 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Fencing is disabled, so a resource can run twice. See: pcs cluster doctor"
      - alert: ClusterInMaintenance
        expr: min by (job) (ha_cluster_pacemaker_maintenance_mode_enabled) == 1
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: "The cluster is still in maintenance mode and recovers nothing. End it: pcs property set maintenance-mode=false"
      - alert: ClusterMoveNotCleared
        expr: count by (job, resource) (ha_cluster_pacemaker_location_constraints{constraint=~"cli-(ban|prefer)-.*"})
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: "A move or a ban still restricts {{ $labels.resource }}. Remove it: pcs resource clear {{ $labels.resource }}"
      - alert: ClusterOperationNearTimeout
        expr: |
          max by (job, resource, action) (
            systole_operation_duration_seconds / systole_operation_timeout_seconds
          ) > 0.7
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.action }} of {{ $labels.resource }} took more than 70 % of its timeout. See: pcs cluster doctor"
      - alert: ClusterSbdDiskUnhealthy
        expr: ha_cluster_sbd_devices{status="unhealthy"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot read the sbd disk {{ $labels.device }}. See: pcs stonith sbd status"
      - alert: BalancerServerDown
        expr: max by (job, director, server) (systole_director_server_up) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Server {{ $labels.server }} of {{ $labels.director }} is down. See: pcs director status"
      - alert: BalancerWithoutServers
        expr: max by (job, director) (systole_director_server_up * systole_director_server_weight) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No server of {{ $labels.director }} takes new clients. See: pcs director status"
