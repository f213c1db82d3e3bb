import { impactEn } from './prediction/ha-impact-en.ts'
import { outlookEn } from './prediction/ha-outlook-en.ts'
import { reasonsEn } from './why/ha-why-en.ts'

/** The texts about HA that several commands and cards share. */
export const haEn = {
  /** The state of a guest in HA, by Proxmox's name for it. */
  states: {
    queued: 'queued: the HA manager has not picked it up yet',
    starting: 'starting',
    started: 'running',
    stopping: 'stopping',
    request_stop: 'stopping',
    request_start: 'about to start',
    request_start_balance: 'about to start on a less busy node',
    stopped: 'stopped',
    disabled: 'stopped (disabled)',
    migrate: 'migrating live',
    relocate: 'relocating: stops, then starts on another node',
    fence: 'waiting until its node is fenced',
    recovery: 'waiting for a node that may run it',
    freeze: 'frozen: HA neither moves nor recovers it',
    error: 'error: HA does nothing for it. See: why {guest}',
    'clearing error flag': 'clearing the state "error"',
    deleting: 'being removed from HA',
    ignored: 'ignored by HA',
    ignore: 'ignored: HA is disarmed',
    'not found': 'no longer exists',
  },
  /** The requested state of a guest. */
  wanted: {
    started: 'started',
    enabled: 'started',
    stopped: 'stopped (recovered but not started)',
    disabled: 'disabled',
    ignored: 'ignored',
  },
  nodes: {
    online: 'online',
    maintenance: 'in maintenance',
    unknown: 'no response; fenced after a minute',
    fence: 'being fenced',
    gone: 'no longer in the cluster',
  },
  armed: {
    armed: 'armed: a node that fails is fenced, and its guests start on other nodes',
    standby: 'standby: HA manages no guests',
    standbyDead: 'standby although HA manages guests: the HA manager is not working',
    disarming: 'disarming ({mode})',
    disarmed: 'DISARMED ({mode}): nothing is fenced, recovered or moved until `ha arm`',
    unsaid: 'armed while HA manages guests',
  },
  /** What happens to HA guests when their node is shut down or rebooted, by shutdown policy. */
  policies: {
    conditional: {
      shutdown: 'guests stop, then start on other nodes about a minute later',
      reboot: 'guests stop and start on the same node when it is back',
    },
    freeze: {
      shutdown: 'guests stop and start when the node is back; no other node recovers them',
      reboot: 'the same',
    },
    failover: {
      shutdown: 'guests stop, then start on other nodes about a minute later',
      reboot: 'the same, unless the node is back within that minute',
    },
    migrate: {
      shutdown: 'VMs migrate live first, containers restart on other nodes; all fail back when the node is online',
      reboot: 'the same',
    },
  },
  /** The steps in the web interface of Proxmox. */
  clicks: {
    open: 'Select "Datacenter" in the tree on the left, then "HA"',
    add: 'Under "Resources" click "Add", choose {guest}, and enter the settings above',
    edit: 'Under "Resources" select {sid}, click "Edit", and enter the settings above',
    remove: 'Under "Resources" select {sid} and click "Remove"',
    move: 'Select {guest} in the tree on the left, click "Migrate" at the top right, and choose {node}',
    rules: 'Click "Affinity Rules" below "HA"; add, edit or remove {rule} there',
    groups: 'Click "Groups" below "HA"; create, edit or remove {rule} there',
    options: 'Click "Options" below "Datacenter", then "HA Settings", "Edit", and choose {policy}',
    noClicks: 'The web interface has no button for this',
  },
  warnings: {
    stops: 'HA shuts it down.',
    restarts: 'Containers do not migrate live: HA stops {guests}, then starts them on another node.',
    disarmed: 'HA is disarmed and does nothing with it until: ha arm',
  },
  groups: {
    save: 'Save HA group {group}',
    saving: 'Saving HA group {group}',
    saved: 'HA group {group} saved: {nodes}',
    isDraft:
      'Proxmox VE 9 shows it as a node affinity rule once it has a guest; until then only Quorum stores it. To add one: ha add GUEST group:{group}',
    moves: 'HA migrates its guests to the online node with the highest priority, live where possible.',
    oneNode: 'It is restricted to {node}: if that node fails, its guests stay down.',
    delete: 'Delete HA group {group}',
    deleting: 'Deleting HA group {group}',
    deleted: 'HA group {group} deleted',
    inUse: 'It is in use by {guests}. They stay in HA, which may then run them on any node.',
  },
  reasons: reasonsEn,
  impact: impactEn,
  outlook: outlookEn,
  labels: {
    ha: 'HA',
    rule: 'Rule',
    prefers: 'Node affinity rule',
    strict: 'Strict',
    together: 'keep together',
    apart: 'keep on different nodes',
    wanted: 'Requested state',
    restart: 'Max. restarts',
    relocate: 'Max. relocations',
    failback: 'Failback',
    comment: 'Comment',
    guests: 'Guests',
    nodes: 'Nodes',
    policy: 'Shutdown policy',
    onShutdown: 'On shutdown',
    onReboot: 'On reboot',
  },
} as const

export const haErrorsEn = {
  'ha-not-under': { says: '{name} is not managed by HA.', hint: 'ha add {guest}' },
  'ha-no-nodes': { says: 'Rule {rule} has no nodes.', hint: 'ha prefer {rule} pve1:3 pve2:2' },
  'ha-unknown-node': {
    says: 'Rule {rule} names {node}, but the cluster has only: {nodes}.',
    hint: 'ha prefer {rule} {nodes}',
  },
  'ha-no-guests': {
    says: 'Rule {rule} would have no guests, which Proxmox VE 9 does not accept.',
    hint: 'ha add GUEST prefer:{rule}',
  },
  'ha-not-managed': {
    says: '{sid} is not managed by HA, and rules are only for guests that are.',
    hint: 'ha add {guest}',
  },
  'ha-needs-two': { says: 'Rule {rule} needs at least two guests.', hint: 'help ha together' },
  'ha-two-preferences': {
    says: '{sid} already has the node affinity rule {other}, and a guest can have only one.',
    hint: 'ha set {guest} prefer:{rule}   # replaces {other}',
  },
  'ha-together-and-apart': {
    says: 'Rule {other} keeps {sids} together, and rule {rule} keeps them apart.',
    hint: 'ha unrule {other}',
  },
  'ha-apart-too-many': {
    says: 'Rule {rule} needs a separate node for each of its {count} guests, but the cluster has only {nodes} nodes.',
    hint: 'ha rules',
  },
  'ha-apart-no-room': {
    says: 'Rule {rule} cannot be fulfilled: strict node affinity rules leave too few separate nodes for {sids}.',
    hint: 'ha rules',
  },
  'ha-several-priorities': {
    says: 'The node affinity rule {other} of {sids} has nodes with different priorities. Proxmox does not combine that with rules that keep guests together or apart.',
    hint: 'ha rules   # give all nodes of {other} the same priority',
  },
  'ha-no-common-node': {
    says: 'Rule {rule} keeps guests together, but their node affinity rules ({preferences}) have no node in common.',
    hint: 'ha rules',
  },
  'ha-error-first': {
    says: '{name} is in the HA state "error". It has to be disabled once before HA accepts anything else.',
    hint: 'ha set {guest} state:disabled   # then: ha set {guest} state:started',
  },
  'ha-changed-meanwhile': {
    says: 'Somebody else has changed {what} since the plan was made. Nothing was changed.',
    hint: 'ha status',
  },
  'changed-at-once': {
    says: 'Somebody else changed the same configuration at the same time. Nothing was changed.',
    hint: 'Check it and try again.',
  },
  'ha-groups-not-migrated': {
    says: 'The cluster still has HA groups from before Proxmox VE 9. It converts them to rules when all nodes run version 9.',
    hint: 'node list   # all nodes must be online and upgraded',
  },
  'ha-template': {
    says: '{name} is a template, and templates cannot run.',
    hint: 'vm clone {guest} name:NAME   # then add the clone to HA',
  },
  'ha-local-disk': {
    says: '{key} of {name} is on {storage}, which only its node has: without replication HA cannot start it on another node.',
    hint: 'vm disk move {guest} disk:{key} storage:STORAGE   # to a shared storage; or add it anyway: ha add {guest} anyway:true',
  },
  'ha-cdrom': {
    says: 'The disc in {key} of {name} is on {storage}, which some nodes cannot reach: it cannot start there.',
    hint: 'vm cdrom {guest} eject drive:{key}',
  },
  'ha-storage': {
    says: '{key} of {name} is on {storage}, which {nodes} cannot reach: it cannot start there.',
    hint: 'storage update {storage} nodes:NODES   # or add it anyway: ha add {guest} anyway:true',
  },
  'ha-host-file': {
    says: '{key} of {name} is {storage}, a file or device of its node: it cannot start on another node.',
    hint: 'ha add {guest} anyway:true   # if every node has it',
  },
  'ha-passthrough': {
    says: '{name} uses a device of its node ({key}): it cannot migrate or start on another node.',
    hint: 'vm device remove {guest} {key}   # or use a mapped device that other nodes have too',
  },
  'ha-bad-nodes': {
    says: '"{given}" is not a list of nodes with priorities.',
    hint: 'ha prefer {rule} pve1:3 pve2:2 pve3:1   # the highest priority is preferred',
  },
  'ha-bad-name': {
    says: '"{given}" is not a valid rule name: it needs a letter first, then one or more letters, digits, - or _.',
    hint: 'ha rules',
  },
  'ha-name-taken': { says: 'Another kind of rule is already called {rule}.', hint: 'ha rules' },
  'ha-is-disarmed': { says: 'HA is disarmed and moves nothing.', hint: 'ha arm' },
  'ha-still-queued': { says: 'The HA manager has not picked up {name} yet.', hint: 'why {guest}' },
  'ha-is-ignored': { says: 'HA ignores {name}.', hint: 'ha set {guest} state:started' },
  'ha-already-there': { says: '{name} is already on {node}.', hint: 'vm show {guest}' },
  'ha-in-maintenance': { says: '{node} is in maintenance and accepts no guests.', hint: 'ha status' },
  'ha-node-not-ready': { says: 'HA does not count {node} as online yet, and would drop the order.', hint: 'ha status' },
  'only-closed-node': {
    says: 'Only {node} could take this guest, and it is in maintenance mode or not ready for HA.',
    hint: 'To use it all the same, name it: node:{node}',
  },
  'ha-is-busy': { says: 'HA is busy with {name} (state: {state}).', hint: 'why {guest}' },
  'ha-not-allowed': { says: 'Rule {rule} is strict and does not allow {sid} on {node}.', hint: 'ha rules' },
  'ha-is-blocked': {
    says: '{sid} is on {node}, and rule {rule} keeps it apart from {name} or a guest that moves with it.',
    hint: 'ha migrate {sid} NODE   # first',
  },
  'ha-nothing-to-change': { says: '{what} is already set like that.', hint: 'ha status' },
  'ha-cannot-move': { says: '{name} cannot move to {node}: {why}', hint: 'vm show {guest}' },
  'ha-no-group': { says: 'There is no HA group {group}.', hint: 'ha groups' },
  'ha-bad-group-nodes': {
    says: '"{given}" is not a list of nodes. Name each once, with a priority from 0 to 1000 if you like: pve1:2,pve2:1',
    hint: 'node list',
  },
  'ha-no-rule': { says: 'There is no rule {rule}.', hint: 'ha rules' },
  'ha-since-nine': {
    says: 'Rules that keep guests together or apart need Proxmox VE 9. This cluster has {version}.',
    hint: 'ha prefer NAME pve1:2 pve2:1 guests:100,101   # gives them the same preferred node',
  },
} as const
