import { joinAddressErrorsEn } from './join-address-texts.ts'

/** Errors of the `cluster` commands, of `node network`, and of their workers. */
export const clusterErrorsEn = {
  ...joinAddressErrorsEn,
  'unknown-host': {
    says: 'Unknown host: "{given}". Hosts in quorum.yaml: {hosts}. Any other host joins by its address, such as 10.0.0.4.',
    hint: 'cluster join ADDRESS',
  },
  'root-password': {
    says: 'Wrong root password for {place}. Nothing was changed.',
    hint: 'Correct it under `hosts:` or `root:` in quorum.yaml, or remove it there: then you are asked for it.',
  },
  'root-second-factor': {
    says: 'root@pam of {place} has a second factor, which the Proxmox API does not support for a join. Nothing was changed.',
    hint: 'pvecm add {member} --use_ssh   # on {host}, in a shell',
  },
  'root-untrusted': {
    says: 'The root worker does not trust the certificate of {node}: neither quorum.yaml nor the cluster names it. Nothing was changed.',
    hint: 'pvenode cert info   # on {node}; compare it with `endpoint:` and `tls:` in quorum.yaml',
  },
  'root-login-second-factor': {
    says: 'root@pam has a second factor, so the root worker cannot log in on {node}. Nothing was changed.',
    hint: 'Remove `root:` of {cluster} from quorum.yaml and restart the worker: within 20 minutes, jobs give you lines to paste instead.',
  },
  'root-other-host': {
    says: 'The address of {node} under `hosts:` does not lead to node {node} of {cluster}. Nothing was changed.',
    hint: 'Correct `endpoint:` of {node} under `hosts:` in quorum.yaml.',
  },
  'root-unreachable': {
    says: 'The root worker cannot reach {node}. Nothing was changed.',
    hint: 'node status {node}',
  },
  'join-other-host': {
    says: 'The host at the address of {host} is called {now}.',
    hint: 'Correct `endpoint:` of {host} under `hosts:` in quorum.yaml.',
  },
  'join-in-cluster': {
    says: '{host} is already in a cluster: {other}. Nothing was changed.',
    hint: 'pvecm status   # on {host}. To remove it from its cluster: https://pve.proxmox.com/pve-docs/chapter-pvecm.html#_remove_a_cluster_node',
  },
  'join-name-taken': {
    says: 'Cluster {cluster} already has a node called {host}, but this host is not a member. An earlier join failed, or two hosts have the same name.',
    hint: 'cluster remove {host}   # if the old node will never come back; then: cluster join {host}',
  },
  'join-guests': {
    says: '{host} has guests ({count}). A host can only join without guests, since VMIDs must be unique. Nothing was changed.',
    hint: 'vzdump --all --storage STORAGE && qm destroy VMID   # on {host}; restore them after the join',
  },
  'join-guests-found': {
    says: '{host} has guests. A host can only join without guests, since VMIDs must be unique. Nothing was changed.',
    hint: 'vzdump --all --storage STORAGE && qm destroy VMID   # on {host}; restore them after the join',
  },
  'join-link-found': {
    says: '{link}: {host} has no network interface with the address {address}. Nothing was changed.',
    hint: 'ip -br address   # on {host}; then: cluster join {host} {link}:ADDRESS',
  },
  'join-in-cluster-found': {
    says: '{host} is already in a cluster, or has files of one. Nothing was changed.',
    hint: 'pvecm status   # on {host}. To remove it from its cluster: https://pve.proxmox.com/pve-docs/chapter-pvecm.html#_remove_a_cluster_node',
  },
  'join-version': {
    says: '{host} has Proxmox VE {its}, the cluster has {theirs}. The versions must be equal.',
    hint: 'apt update && apt full-upgrade   # on the older one, then reboot it',
  },
  'join-version-line': {
    says: 'The Proxmox versions of {host} and the cluster do not match. Nothing was changed.',
    hint: 'apt update && apt full-upgrade   # on the older one, then reboot it',
  },
  'join-clock': {
    says: "The clock of {host} differs from the cluster's by {seconds} s. Allowed are {most} s.",
    hint: 'chronyc makestep   # on {host}',
  },
  'join-hosts-file': {
    says: '/etc/hosts on {host} maps its own name to {address}, which is not one of its addresses. Other nodes could not reach it.',
    hint: 'nano /etc/hosts   # on {host}: write its own address before its name',
  },
  'join-link': {
    says: '{link}: {host} has no network interface with the address {address}. Nothing was changed.',
    hint: 'ip -br address   # on {host}; its addresses: {addresses}',
  },
  'join-range': {
    says: "{link} of {host} ({addresses}) is not in the cluster's network {range}, so the nodes could not reach each other.",
    hint: 'Give {host} an address in {range}, or choose the right one: cluster join {host} {link}:ADDRESS',
  },
  'join-no-such-link': {
    says: 'Cluster {cluster} has no {link}. Its links: {links}. A host must join with exactly these.',
    hint: 'cluster join {host}',
  },
  'join-links-differ': {
    says: 'The links of {host} are not those of cluster {cluster}. Nothing was changed.',
    hint: 'cluster info',
  },
  'join-address-taken': {
    says: '{link}: {address} is the address of node {node}. Give an address of {host}.',
    hint: 'cluster join {host} {link}:ADDRESS',
  },
  'join-address-taken-found': {
    says: 'A node of {cluster} already uses the address {address}. Nothing was changed.',
    hint: 'cluster info',
  },
  'same-link-address': {
    says: 'Two links cannot have the same address, {address}. Give each an address in a network of its own.',
    hint: 'ip -br address   # on {host}',
  },
  'join-lowered-votes': {
    says: 'Cluster {cluster} has quorum only because its expected votes were lowered. A join would end that, and nodes with HA guests would reset themselves. Bring back its offline nodes first.',
    hint: 'quorum',
  },
  'join-would-lose': {
    says: '{host} has users, tokens or storages that the cluster does not have: {lost}. A join replaces them with those of the cluster. Nothing was changed.',
    hint: 'cluster join {host} lose:yes',
  },
  'join-fingerprint': {
    says: '{member} shows another certificate than the one its cluster knows. Somebody may be intercepting the connection. Nothing was changed.',
    hint: 'pvenode cert info   # on {member}: compare the fingerprint, then cluster join {host}',
  },
  'join-unreachable': {
    says: '{host} cannot reach {member} at {address}: no route, or a firewall. Nothing was changed.',
    hint: 'ping {address}   # on {host}; ports 8006/tcp and 5405-5412/udp must be open',
  },
  'join-busy': {
    says: 'The cluster configuration is locked by another change. Nothing was changed.',
    hint: 'cluster join {host}   # again in a minute',
  },
  'join-failed': { says: 'Proxmox reported an error while {host} joined.', hint: 'job log {job}' },
  'join-half-done': {
    says: '{host} is in the configuration of {cluster}, but its join was interrupted.',
    hint: 'pvecm delnode {host}   # on {member}; then on {host}: systemctl stop pve-cluster corosync; pmxcfs -l; rm /etc/pve/corosync.conf; rm -r /etc/corosync/*; killall pmxcfs; systemctl start pve-cluster',
  },
  'join-without-certificate': {
    says: '{host} has a vote in {cluster} but no valid certificate, because its join ended with an error. Other nodes cannot use its API, and no other host can join.',
    hint: 'pvecm updatecerts && systemctl restart pveproxy pvedaemon   # on {host}; then: cluster join {host}',
  },
  'node-without-certificate': {
    says: 'Node {node} has no certificate, because its join ended with an error. No other host can join until it has one.',
    hint: 'cluster join {node}',
  },
  'node-without-api': {
    says: 'Node {node} is back in the cluster, but the other nodes cannot use its API. Its certificate may have changed.',
    hint: 'pvecm updatecerts && systemctl restart pveproxy pvedaemon   # on {node}',
  },
  'join-no-vote': {
    says: '{host} was added to {cluster}, but no member has seen its vote after {seconds} s.',
    hint: 'pvecm status; journalctl -u corosync -u pve-cluster   # on {host} and {member}; when it votes: cluster join {host}',
  },
  'own-cluster': { says: '{node} is already in cluster {cluster}.', hint: 'cluster info' },
  'no-own-cluster': { says: '{node} is not in a cluster yet.', hint: 'cluster create NAME first:{node}' },
  'leave-online': {
    says: '{node} is online, reported by {by}. Only a node that is permanently off can be removed.',
    hint: 'node shutdown {node}   # then unplug its power and network cables',
  },
  'leave-one-witness': {
    says: 'Only {by} reports that {node} is offline. Two members must confirm it, since a disconnected member sees all others offline.',
    hint: 'endpoints: [https://ADDRESS1:8006, https://ADDRESS2:8006]   # of {cluster}, in quorum.yaml; or start another member',
  },
  'leave-no-majority': {
    says: 'Without {node}, only {here} of {all} votes of {cluster} are online: no majority.',
    hint: 'quorum   # start the other nodes first',
  },
  'node-still-answers': {
    says: '{node} is not dead: it answers Quorum, and may still run its guests. Repair the network between the nodes, or power it off.',
    hint: 'corosync-cfgtool -s   # on {node}: shows its links',
  },
  'node-still-powered': {
    says: 'The BMC of {node} does not report it as off, so its guests may still run. Power it off first.',
    hint: 'node recover {node}',
  },
  'rescue-held-by-ha': {
    says: 'HA will not recover {guests} while {node} is down, and no guest can be moved while HA manages it. `node recover {node}` has the steps for each.',
    hint: 'ha set {guest} state:{state}',
  },
  'leave-guests': {
    says: '{node} still has guests: {guests}. The cluster would lose them.',
    hint: 'node recover {node}',
  },
  'leave-ha': { says: 'HA rules or groups still contain {node}: {rules}.', hint: 'ha unrule {first}' },
  'leave-replication': {
    says: 'Guests are still replicated to {node}: {jobs}.',
    hint: 'cluster remove {node} unplugged:yes replication:delete',
  },
  'leave-ceph-copies': {
    says: '{node} still has Ceph services, and its disks may hold copies that Ceph lacks. Keep them until redundancy is whole: bring {node} back, or add a node with OSDs.',
    hint: 'ceph status',
  },
  'leave-ceph': {
    says: '{node} still has Ceph services.',
    hint: 'ceph -s   # remove its OSDs, monitor, manager and metadata server first',
  },
  'leave-qdevice': {
    says: 'The cluster has a QDevice. Remove it before the node, and set it up again afterwards.',
    hint: 'pvecm qdevice remove',
  },
  'network-carries': {
    says: '{iface} on {node} carries the management or corosync address ({carries}). A mistake would disconnect the node, and Proxmox cannot revert it.',
    hint: '{line} console:true   # only with somebody at the console',
  },
  'network-pending': {
    says: 'Node {node} has pending network changes from somebody else. They would be applied together with this one.',
    hint: 'node revert-network {node}   # discards them',
  },
  'network-drain-first': {
    says: 'HA runs guests on {node} ({sids}). If the change disconnects the node, it fences itself.',
    hint: 'node drain {node}',
  },
  'network-no-port': { says: 'Node {node} has no interface {port}. Available: {known}.', hint: 'node network {node}' },
  'network-port-taken': { says: '{port} on {node} is already a port of {owner}.', hint: 'node network {node}' },
  'network-other-type': { says: '{iface} on {node} is a {type}.', hint: 'node network {node}' },
  'network-type': {
    says: '{iface} does not exist yet, so its type is needed.',
    hint: 'node network {node} {iface} type:bridge',
  },
  'network-one-address': {
    says: 'An IP address can be given to one node only.',
    hint: 'node network {node} {iface} address:{address}',
  },
  'network-so-already': { says: '{iface} already has these settings on {nodes}.', hint: 'node network {nodes}' },
  'network-which': { says: 'The nodes to change are missing.', hint: 'node network pve1,pve2 vmbr1 type:bridge' },
  'network-changed': {
    says: 'Somebody else changed the network of {node} after this job was planned ({iface} was: {was}). The job changed nothing on this node.',
    hint: 'node network {node}',
  },
  'network-not-back': {
    says: 'Node {node} has not come back since {iface} was changed. No other node was changed. At its console, undo the difference shown above in /etc/network/interfaces, then: ifreload -a',
    hint: 'node list',
  },
  'network-not-so': {
    says: 'The change was applied on {node}, but {iface} has other settings now: {now}.',
    hint: 'node network {node}',
  },
} as const
