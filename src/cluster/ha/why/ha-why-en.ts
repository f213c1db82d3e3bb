/** Why a guest is in its state, or on its node. What happens next and what to do is in `ha-outlook-en.ts`. */
export const reasonsEn = {
  'no-guest': '{sid} does not exist in this cluster.',
  'no-quorum':
    'Node {node}, which answered, has no quorum. Nothing is started, moved or changed until the cluster has quorum again. See: quorum',
  'let-go': 'It is being removed from HA.',
  ignored: 'HA ignores it (requested state: ignored). To change that: ha set {vmid} state:started',
  disarmed: 'HA is disarmed ({mode}): it starts, moves and recovers nothing. To arm it: ha arm',
  disarming: 'HA is being disarmed ({mode}) and starts nothing new.',
  template:
    'It is a template, and templates cannot run: HA ends in the state "error". To remove it from HA: ha remove {vmid}',
  'no-master':
    'No HA manager is running yet. It starts within a minute after the first guest is added to HA, if the cluster has quorum.',
  'master-silent':
    'The HA manager on {node} has not been heard from for {seconds} s. Another node takes over after 2 minutes; until then HA does nothing.',
  queued: 'The HA manager has not picked it up yet, which takes up to 10 seconds.',
  error: 'HA does not say why it is in the state "error": a stop failed, or a start ended unexpectedly.',
  'gave-up':
    'Its start failed on {nodes}. HA gave up, since that was all it may try (restarts per node: {restart}, other nodes: {relocate}).',
  'wrong-node': 'HA expects it on {node}, but it is on {real}: it was moved there without HA.',
  clearing: 'It is leaving the HA state "error" on {node}. When its state is "disabled": ha set {vmid} state:started',
  frozen: 'The HA services of {node} are restarting, or the node is rebooting. Until then HA leaves it as it is.',
  'frozen-node-gone':
    'Node {node} went down for a reboot and is not back. HA does not recover guests of a node that reboots. See: ha policy',
  fencing:
    'Its node {node} is offline and being fenced. HA starts it on another node only when it is certain that it no longer runs on {node}.',
  'node-offline': 'Its node {node} is offline.',
  'no-target-strict':
    'Its node {node} failed, and rule {rule} allows only {nodes} (strict). None of them is available.',
  'no-target-apart':
    'Its node {node} failed, and rule {rule} keeps it apart from {sids}, which run on all other nodes.',
  'no-target': 'Its node {node} failed, and HA finds no other node for it.',
  moving: 'It is migrating from {node} to {target} ({how}). To see the task: status',
  'failed-starts': 'Its start failed on {nodes}. HA tries {node} now.',
  'waits-for-lock':
    'Node {node} waits for its HA lock, up to 2 minutes after it came back. A guest that was migrated there live keeps running.',
  starting: 'HA has ordered its start on {node}.',
  stopping:
    'It is being stopped on {node}. If it does not respond, it is stopped hard after its timeout (60 s by default).',
  'off-as-wanted':
    'It is stopped because that was requested (requested state: stopped). To start it: ha set {vmid} state:started',
  'off-disabled':
    'It is stopped because it is disabled in HA (requested state: disabled). To start it: ha set {vmid} state:started',
  'off-unmanaged': 'Its last tasks on {node} do not show who stopped it.',
  'stopped-by': '{user} stopped it (task {type} on {node}).',
  'stopped-without-task': 'No task stopped it: its node failed or restarted, or it was shut down from inside.',
  'never-started': 'It has not been started since it was created.',
  'away-for-maintenance':
    'It is on {node} because {home} is or was in maintenance, or was shut down under the policy "migrate". It fails back when {home} is online.',
  'leaving-maintenance': 'Node {node} is in maintenance: HA moves it to another node.',
  'failback-off':
    'Rule {rule} prefers {home}, which is online, but failback is disabled for it. To move it: ha migrate {vmid} {home}',
  'favourite-away': 'It is on {node} because {away}, which rule {rule} prefers, is not available.',
  follows: 'It is on {node} because rule {rule} keeps it together with {sids}.',
  'kept-apart': 'Rule {rule} keeps it apart from {sids}, which is on {away}.',
  'on-favourite': 'It is on {node} because rule {rule} prefers that node.',
  'disk-lost':
    '{key} is on storage {storage}, which {node} cannot reach: programs inside wait for their disk. HA does not notice that and moves nothing. See: storage show {storage}',
  'runs-as-wanted': 'HA keeps it running. No rule prefers a node for it.',
  'runs-unmanaged': 'It is not managed by HA: if {node} fails, it stays down. To change that: ha add {vmid}',
  'is-template': 'It is a template. To make a VM from it: vm clone {vmid} name:NAME',
  'rule-ignored': 'Proxmox ignores rule {rule}, which names it, because it cannot be fulfilled:',
  'storage-lacking': '{key} is on storage {storage}, which {nodes} cannot reach: it cannot run there.',
  'replica-lacking': '{key} has no replica on {nodes}: it cannot run there.',
  'device-lacking': '{key} is a device or folder of one node: it cannot run on {nodes}.',
  'bridge-lacking': '{key} uses the bridge {storage}, which is missing on {nodes}: it cannot start there.',
  'mapping-lacking': '{key} uses the mapping {storage}, which has no entry for {nodes}: it cannot run there.',
  'start-unknown': 'Whether it can run on {nodes} is unknown: the details of {key} cannot be read.',
  locked: 'It is locked ({lock}): a task is working on it, or was interrupted.',
  'last-failure': 'Its last task failed: {type} on {node}. {cause}',
}
