/**
 * The English error messages that are shared by several commands, by error code. `says` tells the user what happened,
 * and `hint` suggests the next step, often a command to run. Errors that belong to one topic, such as HA or storage,
 * are in that topic's folder.
 */
export const errorsEn = {
  empty: { says: 'The message is empty.', hint: 'help' },
  'too-long': { says: 'The message has {length} characters; the limit is {most}.', hint: 'Send a shorter message.' },
  'long-block': {
    says: 'The message has {count} commands; the limit is {most}. None was run.',
    hint: 'Send them in smaller blocks.',
  },
  'not-there-yet': { says: '"{given}" is not available, because this job has not ended: {job}', hint: 'job list' },
  'just-begun': { says: 'This command is starting right now. Cancel it again in a moment.', hint: 'job cancel {job}' },
  // Syntax errors and invalid arguments.
  'open-quote': { says: 'The quote {quote} is not closed.', hint: 'Close or remove it.' },
  'unknown-command': { says: 'Unknown command: {given}', hint: 'help' },
  'unknown-command-near': { says: 'Unknown command: {given}. Did you mean {near}?', hint: '{first}' },
  'unknown-command-in-group': { says: 'Unknown command: {given}', hint: 'help {group}' },
  'unknown-argument': { says: '{command} has no argument {given}. It takes: {known}', hint: 'help {command}' },
  'unknown-argument-near': { says: '{command} has no argument {given}. Did you mean {near}?', hint: 'help {command}' },
  twice: { says: 'The argument {arg} is given twice.', hint: 'Give it once.' },
  'no-value': { says: 'The argument {arg} has no value.', hint: '{arg}:VALUE' },
  'left-over': { says: '{command} does not take "{given}".', hint: 'help {command}' },
  'typed-secret': {
    says: 'This holds what looks like a password or token. Quorum removed it and did nothing. If a job needs a password, it asks you outside the chat.',
    hint: 'Send it again without the secret. If others could read what you typed, change the secret.',
  },
  'bad-argument': { says: '{arg}: "{given}" is not {wants}.', hint: 'help {command}' },
  'ambiguous-number': {
    says: '{arg}: {number} is ambiguous: the separator can mean thousands or decimals.',
    hint: 'Write {arg}:{whole} for thousands, or use at most two decimals.',
  },
  'long-argument': {
    says: '{arg} has {length} characters; the most is {most}. Nothing was changed.',
    hint: 'Send the same line with a shorter {arg}.',
  },
  'missing-argument': { says: '{arg} is required.', hint: 'help {command}' },
  // Roles, pools and channels.
  'not-allowed': { says: '{command} needs the role {needs}. Your role for this: {have}.', hint: 'Ask one of: {who}' },
  'removed-since': {
    says: 'This no longer counts: {who} asked for it or approved it, and was then removed from the team.',
    hint: 'If it is still needed, type the command again.',
  },
  'asked-too-often': {
    says: 'Nobody was asked: the limit is {count} requests in {minutes} minutes.',
    hint: 'If it is urgent, call a colleague.',
  },
  'which-pool': {
    says: 'Your role is limited to the pools {pools}. Say which one: {arg}.',
    hint: '{line} {arg}:{first}',
  },
  'outside-pools': {
    says: 'Your role is limited to the pools {pools}; "{given}" is not one of them.',
    hint: 'pool:{first}',
  },
  'no-roles': {
    says: '{command} needs the role {needs}, and the configuration gives nobody any role here.',
    hint: 'An admin can give you the role: `team add {identity} {needs}`. The first admin is named under `roles:` in quorum.yaml, such as `- { role: admin, who: ["{identity}"] }`.',
  },
  'wrong-channel': {
    says: 'Commands do not work in this channel.',
    hint: 'Write to me directly, or use one of: {channels}',
  },
  // Finding the cluster, guest, node, storage or job that a command is about.
  'which-cluster': { says: 'There are several clusters: {clusters}.', hint: '{line} cluster:{first}' },
  'unknown-cluster': { says: 'Unknown cluster: {given}. There are: {clusters}.', hint: 'cluster:{first}' },
  'unknown-guest': { says: 'There is no VM or container "{given}" in {cluster}.', hint: 'vm list' },
  'unknown-guest-near': {
    says: 'There is no VM or container "{given}" in {cluster}. Did you mean {near}?',
    hint: 'vm list',
  },
  'no-online-node': { says: 'No node of {cluster} is online.', hint: 'status' },
  'node-too-small': {
    says: 'This VM does not fit on node {node}. It needs: memory {need}, cores {needCores}. The node has: memory {memory}, cores {cores}.',
    hint: 'Choose a larger node: node:{other}',
  },
  'no-node-large-enough': {
    says: 'This VM does not fit on any node. It needs: memory {need}, cores {needCores}. The largest node, {node}, has: memory {memory}, cores {cores}.',
    hint: 'Send the line again with smaller cores: and memory:',
  },
  'ambiguous-guest': { says: 'Several guests are called "{given}": {vmids}.', hint: 'Use the VMID: {first}' },
  'unknown-node': { says: 'There is no node "{given}" in {cluster}. There are: {nodes}.', hint: 'node list' },
  'node-offline': { says: 'Node {node} is offline.', hint: 'node wake {node}' },
  'guest-node-offline': {
    says: 'Node {node} is offline, and {name} is on it.',
    hint: 'Power it on: `node wake {node}`. If it stays down: `node recover {node}`',
  },
  'unknown-storage': { says: 'There is no storage "{given}" on {node}. There are: {storages}.', hint: 'storage list' },
  'list-hidden': {
    says: "Quorum's token lacks {privilege}, so Proxmox hides from it what this command must see. Grant that privilege in Proxmox.",
    hint: 'doctor',
  },
  'unknown-job': { says: 'There is no job "{given}".', hint: 'job list' },
  // Incidents, and a cluster that has lost quorum.
  'unknown-incident': { says: 'There is no such incident.', hint: 'incident list all:true' },
  'already-acknowledged': {
    says: 'Already acknowledged by {who} at {at}, until {until}.',
    hint: 'incident take {incident}',
  },
  'already-resolved': { says: 'Already resolved by {who}, {at}.', hint: 'incident show {incident}' },
  'which-incident': { says: 'Several incidents are open: {ids}.', hint: '{command} {newest}' },
  'not-offered': {
    says: 'No handover of this incident is waiting for you, so nothing was changed.',
    hint: 'See who has it: incident show {incident}',
  },
  'card-changed': {
    says: 'The card changed just before your click, so the click did nothing.',
    hint: 'Check the card and click again, or: incident show {incident}',
  },
  'incident-over': { says: 'It was resolved automatically, {at}.', hint: 'incident show {incident}' },
  'no-quorum': {
    says: 'Cluster {cluster} has no quorum: it is read-only until most of its nodes are online again.',
    hint: 'quorum',
  },
  // Confirmations and approvals. The `solo-…` codes are about confirming alone, when nobody else can approve.
  'not-yours': { says: 'Only {who} can decide this.', hint: 'Type the command yourself: {line}' },
  'own-approval': {
    says: 'You requested this yourself, so somebody else with the role {role} must approve it.',
    hint: 'Ask one of: {who}',
  },
  'perhaps-one-person': {
    says: 'Quorum cannot tell whether two people have agreed, because it does not know whose account this is: {accounts}.',
    hint: 'An admin can name its owner with `team add {first} ROLE name:NAME`, or under `people:` in quorum.yaml: - { name: NAME, ids: ["{first}"] }',
  },
  'solo-too-early': {
    says: 'Nobody else can approve this, so you must confirm it a second time, at {time} or later.',
    hint: 'Confirm again at {time}.',
  },
  'solo-no-more': {
    says: 'Confirming a second time is no longer enough: somebody else can approve this now. {who}',
    hint: '{line}',
  },
  'solo-wrong-name': {
    says: 'Only the name "{name}" confirms this. Nothing was done.',
    hint: 'Type that name on the card, or cancel.',
  },
  'solo-changed': {
    says: 'Who must agree to this has changed since the card asked. Nothing was done.',
    hint: 'Check the card and confirm again.',
  },
  'old-plan': {
    says: 'The plan on this card has changed since you saw it, so the click did nothing.',
    hint: 'Check the new plan and decide again.',
  },
  'nothing-waits': { says: 'There is nothing left to decide here.', hint: 'job list' },
  // Scheduled drills, and decisions that come too late.
  'no-schedule': { says: 'No drills are scheduled in {cluster}.', hint: 'drill schedule' },
  'which-schedule': { says: 'Several drills are scheduled in {cluster}: {ids}. Say which one.', hint: '{path} {id}' },
  'unknown-schedule': {
    says: 'There is no drill schedule "{given}" in {cluster}. There are: {ids}.',
    hint: '{path} {id}',
  },
  'drill-decided': { says: 'That drill has already been decided.', hint: 'drill schedule' },
  'already-decided': { says: 'Already decided by {who} on {time}. Your click did nothing.', hint: 'job list' },
  'not-a-decision': { says: 'This button no longer works.', hint: 'job list' },
  expired: { says: 'This has expired. Nothing was done.', hint: '{line}' },
  // Running and retrying jobs.
  'already-ended': { says: 'Job {job} has already ended.', hint: 'job show {job}' },
  'too-late': {
    says: 'It had to wait for so long that its announced time is over. Nothing was done.',
    hint: 'drill history',
  },
  'no-ups-rule': { says: 'quorum.yaml no longer has the UPS rule that ordered this.', hint: 'status' },
  'lock-lost': { says: 'No worker was running for a while, and another job has begun since.', hint: 'job list' },
  'decide-again': { says: 'This needs a new confirmation, because the cluster may have changed.', hint: '{line}' },
  'unknown-worker': {
    says: 'This version of Quorum cannot run jobs of the kind "{worker}". Check that all its processes have the same version.',
    hint: 'doctor',
  },
  'not-ended': { says: 'Job {job} has not ended yet, so there is nothing to retry.', hint: 'job show {job}' },
  'task-failed': { says: 'The Proxmox task {type} failed.', hint: 'job log {job}' },
  'task-vanished': { says: 'Proxmox no longer has the task {upid}, so its result is unknown.', hint: 'vm list' },
  'not-there-after': { says: 'The task succeeded, but the cluster does not show {what}.', hint: 'vm list' },
  'keeps-crashing': {
    says: 'The job was stopped because its worker crashed {starts} times at the same step. Left on the cluster: {left}.',
    hint: 'job retry {job}',
  },
  'forged-job': { says: 'The job was not signed by this installation, so it was not run.', hint: 'doctor' },
  'no-secret': { says: 'Nobody entered {label} in time.', hint: 'job retry {job}   # asks again' },
  'order-too-old': {
    says: 'The job had waited for more than {hours} hours, so it was not started.',
    hint: 'job retry {job}',
  },
  'outcome-unknown': {
    says: 'The request was sent, but there was no answer. Quorum checks the cluster for its result and does not send it twice.',
    hint: 'job show {job}',
  },
  // Connecting to Proxmox, and its certificates, tokens and privileges.
  'proxmox-unreachable': {
    says: 'No endpoint of {service} answers: its nodes are offline, or port 8006 cannot be reached from here.',
    hint: 'doctor',
  },
  'proxmox-slow': { says: '{service} did not answer this request in time.', hint: 'Try again in half a minute.' },
  'node-unreachable': {
    says: '{service}: the other nodes cannot reach the node that this is about. It may be off, or still booting.',
    hint: 'node list',
  },
  'invalid-name': { says: 'A name is not valid in Proxmox, so the request was not sent.', hint: 'doctor' },
  'read-failed': {
    says: '{service} answered a read with an error.',
    hint: 'status',
  },
  'bad-reply': {
    says: '{service} sent an answer that is not from Proxmox; there may be a proxy in between.',
    hint: 'Check the address under `endpoints:` in quorum.yaml.',
  },
  'no-websocket': {
    says: 'The API of Proxmox answers, but the WebSocket to the console never opened.',
    hint: 'A proxy in front of Proxmox must pass on the headers `Upgrade` and `Connection`, which nginx does not by default. Without a proxy, try again.',
  },
  tfa: {
    says: '{user} needs a second factor, which Quorum cannot provide.',
    hint: 'Use an API token, or an account without a second factor.',
  },
  certificate: {
    says: 'The certificate of {endpoint} does not match the pinned fingerprint, so nothing was sent to it. If it was renewed, put its new fingerprint under `tls.fingerprints` in quorum.yaml.',
    hint: 'ssh root@{host} pvenode cert info',
  },
  'certificate-untrusted': {
    says: 'The certificate of {endpoint} is not signed by a trusted CA, so nothing was sent to it. Copy the CA certificate of the cluster and set `tls.ca` in quorum.yaml to that file.',
    hint: 'scp root@{host}:/etc/pve/pve-root-ca.pem .',
  },
  'certificate-name': {
    says: 'The certificate of {endpoint} is for another name or address, so nothing was sent to it. In quorum.yaml, use the name that is in the certificate.',
    hint: 'ssh root@{host} pvenode cert info',
  },
  'certificate-expired': {
    says: 'The certificate of {endpoint} has expired, so nothing was sent to it.',
    hint: 'ssh root@{host} "pvecm updatecerts --force && systemctl restart pveproxy"',
  },
  unauthorized: {
    says: 'Proxmox rejects the token of {service}: it is wrong, expired or disabled.',
    hint: 'pveum user token list {owner}',
  },
  forbidden: {
    says: 'The token {user} lacks a privilege for this on Proxmox.',
    hint: "pveum acl modify {path} --tokens '{user}' --roles PVEAdmin   # needs {privilege}",
  },
  'forbidden-unsaid': {
    says: 'The token {user} lacks a privilege for this on Proxmox, which does not say which one.',
    hint: 'doctor   # shows the missing privilege and how to grant it',
  },
  'root-only': {
    says: 'Proxmox allows this only to root@pam with its password, not to a token.',
    hint: 'Start a worker that has the password: quorum worker --root',
  },
  // Changes that the state of a guest or storage prevents, or that Proxmox rejects.
  'form-of-other-object': {
    says: 'This form has the values of {name}, so it cannot change anything else.',
    hint: 'Cancel it, and open the form of the other one.',
  },
  'vmid-taken': { says: 'VMID {vmid} is already in use.', hint: 'Leave vmid out to use the next free one.' },
  'another-guest': {
    says: 'VMID {vmid} now belongs to another guest, "{now}". Nothing was done.',
    hint: 'vm show {vmid}',
  },
  'no-images-storage': { says: 'Node {node} has no storage for disk images.', hint: 'storage list' },
  'two-storages': {
    says: 'disk: names storage {inDisk}, but storage: names {given}.',
    hint: 'Name the storage once.',
  },
  'not-for-images': { says: 'Storage {storage} on {node} does not accept disk images.', hint: 'storage list' },
  'too-little-space': { says: 'Storage {storage} has {free} free, and {need} is needed.', hint: 'storage list' },
  'guest-locked': {
    says: 'The guest is locked ({lock}): another task is using it, or a task was interrupted.',
    hint: 'vm unlock {vmid}   # only if no task is using it',
  },
  'guest-in-backup': {
    says: 'The guest is locked (backup) while its backup runs. Wait until that has ended.',
    hint: 'why {vmid}',
  },
  'container-locked': {
    says: 'The guest is locked ({lock}): another task is using it, or a task was interrupted.',
    hint: 'why {vmid}',
  },
  'guest-busy': { says: 'Another task is changing the configuration of {vmid}.', hint: 'Try again in half a minute.' },
  'storage-busy': {
    says: 'Another task holds the lock of storage {storage}.',
    hint: 'Try again in half a minute.',
  },
  'cluster-busy': {
    says: 'Another task holds the lock {lock}, which all nodes share.',
    hint: 'Try again in half a minute.',
  },
  'already-running': { says: 'The guest is already running.', hint: 'vm show {vmid}' },
  'not-running': { says: 'The guest is not running.', hint: 'vm start {vmid}' },
  'no-space': { says: 'There is not enough space on the storage.', hint: 'storage list' },
  'no-such-volume': { says: 'The volume does not exist.', hint: 'storage contents' },
  'no-such-storage': { says: 'The storage does not exist, or not on this node.', hint: 'storage list' },
  'shutdown-timeout': {
    says: 'The guest did not shut down in time: its operating system did not respond.',
    hint: 'vm stop {vmid}   # stops it immediately, like pulling the plug',
  },
  'rejected-parameters': { says: 'Proxmox rejected these parameters: {fields}.', hint: 'help {command}' },
  'proxmox-refused': {
    says: 'Proxmox rejected the request.',
    hint: 'The line above is from Proxmox. Correct what it names, then try again.',
  },
  // Quorum's own audit trail, data store and internal errors.
  'audit-gone': {
    says: 'The audit trail cannot be written, so nothing was done.',
    hint: 'Check Redis: it answers, but does not accept writes. doctor',
  },
  'bad-head': {
    says: '"{given}" is not the head of an audit trail, which is a number, a dot and 43 characters.',
    hint: "Copy it from Quorum's log, or from the result of an earlier check.",
  },
  'redis-gone': {
    says: 'Redis does not answer or cannot store anything. Nothing was done.',
    hint: 'Check that Redis runs and has free disk and memory, then type the command again.',
  },
  internal: {
    says: 'Something went wrong in Quorum. The log has the details under {incident}.',
    hint: 'Search the log for {incident}, and report it.',
  },
} as const
