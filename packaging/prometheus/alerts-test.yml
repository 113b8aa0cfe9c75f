# Tests of alerts.yml, for `promtool test rules`. Each condition begins after one minute. Each rule is checked
# just before it may fire, and when it must.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: 'up{job="shop",instance="ser1:2224"}'
        values: '1 0x10'
      - series: 'systole_build_info{job="shop",instance="ser1:2224",version="1"}'
        values: '1 stale'
      - series: 'up{job="other",instance="x"}'
        values: '0x10'
    alert_rule_test:
      - eval_time: 2m
        alertname: ClusterHostUnreachable
      - eval_time: 3m
        alertname: ClusterHostUnreachable
        exp_alerts:
          - exp_labels: {job: "shop", severity: "critical", instance: "ser1:2224"}
            exp_annotations:
              summary: "pcsd on ser1:2224 does not answer. Check the host, and: systemctl status pcsd"
  - interval: 1m
    input_series:
      - series: 'ha_cluster_scrape_success{job="shop",instance="ser1:2224",collector="pacemaker"}'
        values: '1 0x10'
    alert_rule_test:
      - eval_time: 2m
        alertname: ClusterNotRunning
      - eval_time: 3m
        alertname: ClusterNotRunning
        exp_alerts:
          - exp_labels: {job: "shop", severity: "critical", instance: "ser1:2224", collector: "pacemaker"}
            exp_annotations:
              summary: "The cluster is not running on ser1:2224. Start it there: pcs cluster start"
  - interval: 1m
    input_series:
      - series: 'ha_cluster_corosync_quorate{job="shop",instance="ser1:2224"}'
        values: '1 0x10'
    alert_rule_test:
      - eval_time: 1m
        alertname: ClusterNoQuorum
      - eval_time: 2m
        alertname: ClusterNoQuorum
        exp_alerts:
          - exp_labels: {job: "shop", severity: "critical", instance: "ser1:2224"}
            exp_annotations:
              summary: "ser1:2224 has no quorum. See: pcs status quorum"
  - interval: 1m
    input_series:
      - series: 'systole_quorum_device_voting{job="shop",instance="ser1:2224",device="q:5403"}'
        values: '1 0x10'
    alert_rule_test:
      - eval_time: 2m
        alertname: ClusterQuorumDeviceNotVoting
      - eval_time: 3m
        alertname: ClusterQuorumDeviceNotVoting
        exp_alerts:
          - exp_labels: {job: "shop", severity: "warning", instance: "ser1:2224", device: "q:5403"}
            exp_annotations:
              summary: "The quorum device q:5403 does not vote for ser1:2224. See: pcs status"
  - interval: 1m
    input_series:
      - series: 'systole_problems{job="shop",instance="ser1:2224",kind="node_lost",severity="critical"}'
        values: '_ 1x10'
      - series: 'systole_problems{job="shop",instance="ser1:2224",kind="link_down",severity="warning"}'
        values: '1x10'
    alert_rule_test:
      - eval_time: 1m
        alertname: ClusterCriticalProblem
      - eval_time: 2m
        alertname: ClusterCriticalProblem
        exp_alerts:
          - exp_labels: {job: "shop", severity: "critical", kind: "node_lost"}
            exp_annotations:
              summary: "The cluster has a critical problem: node_lost. See: pcs status"
  - interval: 1m
    input_series:
      - series: 'ha_cluster_pacemaker_nodes{job="shop",instance="ser1:2224",node="ser2",status="online"}'
        values: '1 0x10'
    alert_rule_test:
      - eval_time: 2m
        alertname: ClusterNodeOffline
      - eval_time: 3m
        alertname: ClusterNodeOffline
        exp_alerts:
          - exp_labels: {job: "shop", severity: "warning", node: "ser2"}
            exp_annotations:
              summary: "Node ser2 is offline. See: pcs status"
  - interval: 1m
    input_series:
      - series: 'systole_link_up{job="shop",instance="ser1:2224",node="ser2",link="1"}'
        values: '1 0x10'
      - series: 'ha_cluster_corosync_member_votes{job="shop",instance="ser1:2224",node="ser2"}'
        values: '1x10'
      - series: 'systole_link_up{job="shop",instance="ser1:2224",node="ser3",link="1"}'
        values: '0x10'
    alert_rule_test:
      - eval_time: 2m
        alertname: ClusterLinkDown
      - eval_time: 3m
        alertname: ClusterLinkDown
        exp_alerts:
          - exp_labels: {job: "shop", severity: "warning", node: "ser2", link: "1"}
            exp_annotations:
              summary: "Link 1 of ser2 is down. See: corosync-cfgtool -s"
  - interval: 1m
    input_series:
      - series: 'ha_cluster_pacemaker_resources{job="shop",instance="ser1:2224",resource="web",status="failed"}'
        values: '0 1x10'
      - series: 'ha_cluster_pacemaker_resources{job="shop",instance="ser1:2224",resource="db",status="active"}'
        values: '1x10'
    alert_rule_test:
      - eval_time: 1m
        alertname: ClusterResourceFailed
      - eval_time: 2m
        alertname: ClusterResourceFailed
        exp_alerts:
          - exp_labels: {job: "shop", severity: "critical", resource: "web"}
            exp_annotations:
              summary: "Resource web has failed. See: pcs resource explain web"
  - interval: 1m
    input_series:
      - series: 'ha_cluster_pacemaker_fail_count{job="shop",instance="ser1:2224",node="ser2",resource="web"}'
        values: '2 3x10'
      - series: 'ha_cluster_pacemaker_migration_threshold{job="shop",instance="ser1:2224",node="ser2",resource="web"}'
        values: '3x10'
      - series: 'ha_cluster_pacemaker_fail_count{job="shop",instance="ser1:2224",node="ser2",resource="db"}'
        values: '0x10'
      - series: 'ha_cluster_pacemaker_migration_threshold{job="shop",instance="ser1:2224",node="ser2",resource="db"}'
        values: '0x10'
    alert_rule_test:
      - eval_time: 1m
        alertname: ClusterResourceExcluded
      - eval_time: 2m
        alertname: ClusterResourceExcluded
        exp_alerts:
          - exp_labels: {job: "shop", severity: "warning", node: "ser2", resource: "web"}
            exp_annotations:
              summary: "Failures keep web off ser2. After the repair: pcs resource cleanup web"
  - interval: 1m
    input_series:
      - series: 'systole_fencings_total{job="shop",instance="ser1:2224",node="ser2",result="done"}'
        values: '0 1x10'
    alert_rule_test:
      - eval_time: 0m
        alertname: ClusterNodeFenced
      - eval_time: 1m
        alertname: ClusterNodeFenced
        exp_alerts:
          - exp_labels: {job: "shop", severity: "warning", node: "ser2"}
            exp_annotations:
              summary: "Node ser2 was fenced. See: pcs status history ser2"
  - interval: 1m
    input_series:
      - series: 'systole_fencings_total{job="shop",instance="ser1:2224",node="ser2",result="failed"}'
        values: '0 1x10'
    alert_rule_test:
      - eval_time: 0m
        alertname: ClusterFencingFailed
      - eval_time: 1m
        alertname: ClusterFencingFailed
        exp_alerts:
          - exp_labels: {job: "shop", severity: "critical", node: "ser2"}
            exp_annotations:
              summary: "The fencing of ser2 has failed. See: pcs stonith history"
  - interval: 1m
    input_series:
      - series: 'ha_cluster_pacemaker_stonith_enabled{job="shop",instance="ser1:2224"}'
        values: '1 0x70'
    alert_rule_test:
      - eval_time: 60m
        alertname: ClusterFencingDisabled
      - eval_time: 61m
        alertname: ClusterFencingDisabled
        exp_alerts:
          - exp_labels: {job: "shop", severity: "warning"}
            exp_annotations:
              summary: "Fencing is disabled, so a resource can run twice. See: pcs cluster doctor"
  - interval: 1m
    input_series:
      - series: 'ha_cluster_pacemaker_maintenance_mode_enabled{job="shop",instance="ser1:2224"}'
        values: '0 1x250'
    alert_rule_test:
      - eval_time: 240m
        alertname: ClusterInMaintenance
      - eval_time: 241m
        alertname: ClusterInMaintenance
        exp_alerts:
          - exp_labels: {job: "shop", severity: "warning"}
            exp_annotations:
              summary: "The cluster is still in maintenance mode and recovers nothing. End it: pcs property set maintenance-mode=false"
  - interval: 1m
    input_series:
      - series: 'ha_cluster_pacemaker_location_constraints{job="shop",instance="ser1:2224",constraint="cli-prefer-web",resource="web"}'
        values: '_ 1x250'
      - series: 'ha_cluster_pacemaker_location_constraints{job="shop",instance="ser1:2224",constraint="own",resource="db"}'
        values: '1x250'
    alert_rule_test:
      - eval_time: 240m
        alertname: ClusterMoveNotCleared
      - eval_time: 241m
        alertname: ClusterMoveNotCleared
        exp_alerts:
          - exp_labels: {job: "shop", severity: "warning", resource: "web"}
            exp_annotations:
              summary: "A move or a ban still restricts web. Remove it: pcs resource clear web"
  - interval: 1m
    input_series:
      - series: 'systole_operation_duration_seconds{job="shop",instance="ser1:2224",resource="web",action="stop"}'
        values: '1 15x10'
      - series: 'systole_operation_timeout_seconds{job="shop",instance="ser1:2224",resource="web",action="stop"}'
        values: '20x11'
    alert_rule_test:
      - eval_time: 5m
        alertname: ClusterOperationNearTimeout
      - eval_time: 6m
        alertname: ClusterOperationNearTimeout
        exp_alerts:
          - exp_labels: {job: "shop", severity: "warning", resource: "web", action: "stop"}
            exp_annotations:
              summary: "The stop of web took more than 70 % of its timeout. See: pcs cluster doctor"
  - interval: 1m
    input_series:
      - series: 'ha_cluster_sbd_devices{job="shop",instance="ser1:2224",device="/dev/sdb",status="unhealthy"}'
        values: '_ 1x10'
    alert_rule_test:
      - eval_time: 1m
        alertname: ClusterSbdDiskUnhealthy
      - eval_time: 2m
        alertname: ClusterSbdDiskUnhealthy
        exp_alerts:
          - exp_labels: {job: "shop", severity: "critical", instance: "ser1:2224", device: "/dev/sdb", status: "unhealthy"}
            exp_annotations:
              summary: "ser1:2224 cannot read the sbd disk /dev/sdb. See: pcs stonith sbd status"
  - interval: 1m
    input_series:
      - series: 'systole_director_server_up{job="shop",instance="ser1:2224",director="lb",server="10.0.0.11:80"}'
        values: '1 0x10'
    alert_rule_test:
      - eval_time: 2m
        alertname: BalancerServerDown
      - eval_time: 3m
        alertname: BalancerServerDown
        exp_alerts:
          - exp_labels: {job: "shop", severity: "warning", director: "lb", server: "10.0.0.11:80"}
            exp_annotations:
              summary: "Server 10.0.0.11:80 of lb is down. See: pcs director status"
  - interval: 1m
    input_series:
      - series: 'systole_director_server_up{job="shop",instance="ser1:2224",director="lb",server="a"}'
        values: '1 0x10'
      - series: 'systole_director_server_weight{job="shop",instance="ser1:2224",director="lb",server="a"}'
        values: '1x10'
      - series: 'systole_director_server_up{job="shop",instance="ser1:2224",director="lb",server="b"}'
        values: '1x10'
      - series: 'systole_director_server_weight{job="shop",instance="ser1:2224",director="lb",server="b"}'
        values: '0x10'
    alert_rule_test:
      - eval_time: 1m
        alertname: BalancerWithoutServers
      - eval_time: 2m
        alertname: BalancerWithoutServers
        exp_alerts:
          - exp_labels: {job: "shop", severity: "critical", director: "lb"}
            exp_annotations:
              summary: "No server of lb takes new clients. See: pcs director status"
