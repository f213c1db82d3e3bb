/**
 * The English and Spanish error messages for creating, joining and leaving a cluster, and for changing a node's
 * network. In each entry, `says` is the message and `hint` is the suggested next step.
 */
import { defineTranslation } from '../../../core/language.ts'
import { rootLoginErrorsEn, rootLoginErrorsEs } from '../../hosts/root-login-texts.ts'
import { ownershipErrorsEn, ownershipErrorsEs } from '../ownership.ts'
import { reinstallErrorsEn, reinstallErrorsEs } from './reinstall-texts.ts'

/** The errors of `cluster join ADDRESS`. */
export const joinAddressErrorsEn = {
  'join-bad-address': {
    says: 'Give only the address of the host, such as 10.0.0.4 or https://10.0.0.4:8006: no http://, path, user or password. Passwords are asked for later, outside of the chat.',
    hint: 'cluster join ADDRESS',
  },
  'join-unknown-name': {
    says: "Quorum's machine finds no IP address for {address}. Give the IP address of the host.",
    hint: 'cluster join ADDRESS',
  },
  'join-local-address': {
    says: '{address} is a loopback, link-local or reserved address. Give the address that the host has in the network of the cluster.',
    hint: 'ip -br address   # on the new host',
  },
  'join-not-simulated': {
    says: 'This cluster is simulated, so only a simulated host can join it: {addresses}.',
    hint: 'cluster info',
  },
  'join-no-answer': {
    says: 'Nothing answers with HTTPS at {address}. The host must be on, and Quorum must reach its port 8006.',
    hint: 'systemctl status pveproxy   # on the new host',
  },
  'join-foreign-certificate': {
    says: '{address} does not look like Proxmox VE: it shows another kind of certificate. Nothing was sent to it.',
    hint: 'Check the address. If the host has a certificate of your own, run `pvenode cert info` there, then `cluster join {address} fingerprint:FINGERPRINT`',
  },
  'join-other-fingerprint': {
    says: '{address} shows a certificate with another fingerprint: {fingerprint}. It is another host, or somebody intercepts the connection. Nothing was sent to it.',
    hint: 'pvenode cert info   # on the new host',
  },
  'join-already-member': {
    says: '{address} is already a member of {cluster}: node {node}.',
    hint: 'node status {node}',
  },
  'join-offline-member': {
    says: '{address} belongs to node {node} of {cluster}, which is offline. If it was installed again, remove the old node first.',
    hint: 'why {node}',
  },
  'join-not-proxmox': {
    says: '{address} does not answer like Proxmox VE. No password was sent to it.',
    hint: 'Check the address and the port. Proxmox VE uses port 8006.',
  },
  'join-certificate-changed': {
    says: '{address} no longer shows the confirmed certificate. Nothing more was sent to it.',
    hint: 'pvenode cert info   # on the new host; then: cluster join {address}',
  },
  'join-bad-name': {
    says: '{address} reports no valid node name. Nothing was changed.',
    hint: 'hostnamectl   # on the new host',
  },
  'join-name-in-use': {
    says: 'The host at {address} is called {node}, and {cluster} already has a node of that name. Nothing was changed.',
    hint: 'Install the host again with another name. If the old node will never come back: `cluster remove {node}`',
  },
  'join-name-reserved': {
    says: 'The host at {address} is called {node}, but quorum.yaml has {node} at another address. Nothing was changed.',
    hint: '`cluster join {node}` if both addresses lead to this host. Otherwise remove {node} from `hosts:`.',
  },
} as const

export const joinAddressErrorsEs = defineTranslation(joinAddressErrorsEn, {
  'join-bad-address': {
    says: 'Indica solo la dirección del equipo, como 10.0.0.4 o https://10.0.0.4:8006: sin http://, ruta, usuario ni contraseña. Las contraseñas se piden después, fuera del chat.',
    hint: 'cluster join DIRECCIÓN',
  },
  'join-unknown-name': {
    says: 'La máquina de Quorum no encuentra ninguna dirección IP para {address}. Indica la dirección IP del equipo.',
    hint: 'cluster join DIRECCIÓN',
  },
  'join-local-address': {
    says: '{address} es una dirección de loopback, de enlace local o reservada. Indica la dirección que el equipo tiene en la red del clúster.',
    hint: 'ip -br address   # en el equipo nuevo',
  },
  'join-not-simulated': 'Este clúster es simulado, así que solo se le puede unir un equipo simulado: {addresses}.',
  'join-no-answer': {
    says: 'Nada responde con HTTPS en {address}. El equipo debe estar encendido, y Quorum debe llegar a su puerto 8006.',
    hint: 'systemctl status pveproxy   # en el equipo nuevo',
  },
  'join-foreign-certificate': {
    says: '{address} no parece ser Proxmox VE: muestra otro tipo de certificado. No se le envió nada.',
    hint: 'Revisa la dirección. Si el equipo tiene un certificado propio, ejecuta ahí `pvenode cert info`, y luego `cluster join {address} fingerprint:HUELLA`',
  },
  'join-other-fingerprint': {
    says: '{address} muestra un certificado con otra huella digital: {fingerprint}. Es otro equipo, o alguien intercepta la conexión. No se le envió nada.',
    hint: 'pvenode cert info   # en el equipo nuevo',
  },
  'join-already-member': '{address} ya es miembro de {cluster}: el nodo {node}.',
  'join-offline-member':
    '{address} pertenece al nodo {node} de {cluster}, que está fuera de línea. Si se reinstaló, quita primero el nodo anterior.',
  'join-not-proxmox': {
    says: '{address} no responde como Proxmox VE. No se le envió ninguna contraseña.',
    hint: 'Revisa la dirección y el puerto. Proxmox VE usa el puerto 8006.',
  },
  'join-certificate-changed': {
    says: '{address} ya no muestra el certificado confirmado. No se le envió nada más.',
    hint: 'pvenode cert info   # en el equipo nuevo; luego: cluster join {address}',
  },
  'join-bad-name': {
    says: '{address} no informa un nombre de nodo válido. No se cambió nada.',
    hint: 'hostnamectl   # en el equipo nuevo',
  },
  'join-name-in-use': {
    says: 'El equipo en {address} se llama {node}, y {cluster} ya tiene un nodo con ese nombre. No se cambió nada.',
    hint: 'Reinstala el equipo con otro nombre. Si el nodo anterior no volverá nunca: `cluster remove {node}`',
  },
  'join-name-reserved': {
    says: 'El equipo en {address} se llama {node}, pero quorum.yaml tiene a {node} en otra dirección. No se cambió nada.',
    hint: '`cluster join {node}` si ambas direcciones llevan a este equipo. Si no, quita {node} de `hosts:`.',
  },
})

/**
 * The errors of the `cluster` commands, `node network` and their workers. A code that ends in `-found` is for a problem
 * that Proxmox reported during the join, as opposed to one that we found beforehand.
 */
export const clusterErrorsEn = {
  ...joinAddressErrorsEn,
  ...ownershipErrorsEn,
  ...reinstallErrorsEn,
  ...rootLoginErrorsEn,
  'unknown-host': {
    says: 'Unknown host: "{given}". Hosts in quorum.yaml: {hosts}. Any other host joins by its address, such as 10.0.0.4.',
    hint: 'cluster join ADDRESS',
  },
  // The variant for students, which doesn't mention quorum.yaml.
  'unknown-practice-host': {
    says: 'Unknown host: "{given}". Hosts: {hosts}. Any other host joins by its address, such as 10.0.0.4.',
    hint: 'cluster join ADDRESS',
  },
  'root-password': {
    says: 'Wrong root password for {place}. Nothing was changed.',
    hint: 'Correct it under `hosts:` or `root:` in quorum.yaml, or remove it there: then you are asked for it.',
  },
  'root-untrusted': {
    says: 'The root worker does not trust the certificate of {node}: neither quorum.yaml nor the cluster names it. Nothing was changed.',
    hint: 'pvenode cert info   # on {node}; compare it with `endpoint:` and `tls:` in quorum.yaml',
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
    says: '{host} has Proxmox VE {its}, the cluster has {theirs}. A node of an earlier major release cannot read all of its configuration.',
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
  'join-name-unresolved': {
    says: '{host} finds no address for its own name. Nothing was changed.',
    hint: 'nano /etc/hosts   # on {host}: write its own address before its name',
  },
  'join-invalid-config': {
    says: 'The corosync configuration of {cluster} is inconsistent, so Proxmox adds no node. Nothing was changed.',
    hint: 'nano /etc/pve/corosync.conf   # on {member}: give every node the same links, and increase config_version',
  },
  'join-link': {
    says: '{link}: {host} has no network interface with the address {address}. Nothing was changed.',
    hint: 'ip -br address   # on {host}; its addresses: {addresses}',
  },
  'join-range': {
    says: 'Quorum finds no address of {host} ({addresses}) in {range}, the network of {link}. Nothing was changed.',
    hint: 'Give {host} an address in {range}, or name the one to use: cluster join {host} {link}:ADDRESS',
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
  'join-no-api': {
    says: '{host} has a vote in {cluster} and a certificate, but the restart of its API has not finished.',
    hint: 'systemctl status pveproxy pvedaemon   # on {host}',
  },
  'node-still-joining': {
    says: '{node} is still joining the cluster. Try again when it has finished.',
    hint: 'status',
  },
  'node-without-certificate': {
    says: 'Node {node} has no certificate, because its join ended with an error. No other host can join until it has one.',
    hint: 'cluster join {node}',
  },
  'boot-stalled': { says: '{cause}', hint: 'systemctl list-jobs   # on {node}' },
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
  'leave-online-guests': {
    says: '{node} is online and has guests. Only an empty node that is permanently off can be removed.',
    hint: 'node drain {node} local:true   # then shut it down',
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
  'leave-ha': {
    says: 'HA rules or groups still contain {node}: {rules}.',
    hint: 'ha group set {first} nodes:{others}',
  },
  'leave-ha-alone': {
    says: 'HA rules or groups still contain {node}: {rules}. {first} has no other node.',
    hint: 'ha unrule {first}',
  },
  'leave-ha-in-shell': {
    says: 'HA rules or groups still contain {node}: {rules}. Quorum cannot edit the nodes of {first}.',
    hint: 'ha-manager rules set node-affinity {first} --nodes {others}   # on any node',
  },
  'leave-replication': {
    says: 'Guests are still replicated to {node}: {jobs}.',
    hint: 'cluster remove {node} unplugged:yes replication:delete',
  },
  'leave-ceph-copies': {
    says: '{node} still has Ceph services, and its disks may hold copies that Ceph lacks. Keep them until redundancy is whole: bring {node} back, or add a node with OSDs. If it was installed anew, `cluster join ADDRESS` gives the steps that keep its OSDs.',
    hint: 'ceph status',
  },
  'leave-ceph': {
    says: '{node} still has Ceph services. If it was installed anew, `cluster join ADDRESS` gives the steps that keep its OSDs.',
    hint: 'ceph -s   # if it will never return, remove its OSDs, monitor, manager and metadata server first',
  },
  'leave-qdevice': {
    says: 'The cluster has a QDevice. Remove it before the node. Set it up again only for an even number of nodes.',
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
  'network-last-node': {
    says: 'HA runs guests on {node} ({sids}), and no other node is online to take them during the change.',
    hint: 'node list',
  },
  'network-drain-first': {
    says: 'HA runs guests on {node} ({sids}). If the change disconnects the node, it fences itself.',
    hint: 'node drain {node}',
  },
  'network-bridge-used': {
    says: 'These guests on {node} use {iface}: {guests}. Without it they lose their network and cannot start.',
    hint: 'First connect them to another bridge with `vm nic set`, or migrate them.',
  },
  'network-guests-unread': {
    says: '{iface} was not removed from {node}, because it is unknown whether guests use it ({subjects}): {reason}',
    hint: 'why {node}',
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

export const clusterErrorsEs = defineTranslation(clusterErrorsEn, {
  ...joinAddressErrorsEs,
  ...ownershipErrorsEs,
  ...reinstallErrorsEs,
  ...rootLoginErrorsEs,
  'unknown-host': {
    says: 'Equipo desconocido: «{given}». Equipos en quorum.yaml: {hosts}. Cualquier otro se une por su dirección, como 10.0.0.4.',
    hint: 'cluster join DIRECCIÓN',
  },
  'unknown-practice-host': {
    says: 'Equipo desconocido: «{given}». Equipos: {hosts}. Cualquier otro se une por su dirección, como 10.0.0.4.',
    hint: 'cluster join DIRECCIÓN',
  },
  'root-password': {
    says: 'Contraseña de root incorrecta para {place}. No se cambió nada.',
    hint: 'Corrígela bajo `hosts:` o `root:` en quorum.yaml, o quítala de ahí: entonces se te pedirá.',
  },
  'root-untrusted': {
    says: 'El worker con root no confía en el certificado de {node}: no lo indica ni quorum.yaml ni el clúster. No se cambió nada.',
    hint: 'pvenode cert info   # en {node}; compáralo con `endpoint:` y `tls:` en quorum.yaml',
  },
  'root-other-host': {
    says: 'La dirección de {node} bajo `hosts:` no lleva al nodo {node} de {cluster}. No se cambió nada.',
    hint: 'Corrige `endpoint:` de {node} bajo `hosts:` en quorum.yaml.',
  },
  'root-unreachable': 'El worker con root no alcanza a {node}. No se cambió nada.',
  'join-other-host': {
    says: 'El equipo en la dirección de {host} se llama {now}.',
    hint: 'Corrige `endpoint:` de {host} bajo `hosts:` en quorum.yaml.',
  },
  'join-in-cluster': {
    says: '{host} ya está en un clúster: {other}. No se cambió nada.',
    hint: 'pvecm status   # en {host}. Para quitarlo de su clúster: https://pve.proxmox.com/pve-docs/chapter-pvecm.html#_remove_a_cluster_node',
  },
  'join-name-taken': {
    says: 'El clúster {cluster} ya tiene un nodo llamado {host}, pero este equipo no es miembro. Falló una unión anterior, o dos equipos tienen el mismo nombre.',
    hint: 'cluster remove {host}   # si el nodo anterior nunca volverá; luego: cluster join {host}',
  },
  'join-guests': {
    says: '{host} tiene guests ({count}). Un equipo solo se puede unir sin guests, porque los VMID deben ser únicos. No se cambió nada.',
    hint: 'vzdump --all --storage STORAGE && qm destroy VMID   # en {host}; restáuralos después de la unión',
  },
  'join-guests-found': {
    says: '{host} tiene guests. Un equipo solo se puede unir sin guests, porque los VMID deben ser únicos. No se cambió nada.',
    hint: 'vzdump --all --storage STORAGE && qm destroy VMID   # en {host}; restáuralos después de la unión',
  },
  'join-link-found': {
    says: '{link}: {host} no tiene ninguna interfaz de red con la dirección {address}. No se cambió nada.',
    hint: 'ip -br address   # en {host}; luego: cluster join {host} {link}:ADDRESS',
  },
  'join-in-cluster-found': {
    says: '{host} ya está en un clúster, o tiene archivos de uno. No se cambió nada.',
    hint: 'pvecm status   # en {host}. Para quitarlo de su clúster: https://pve.proxmox.com/pve-docs/chapter-pvecm.html#_remove_a_cluster_node',
  },
  'join-version': {
    says: '{host} tiene Proxmox VE {its} y el clúster {theirs}. Un nodo de una versión mayor anterior no puede leer toda su configuración.',
    hint: 'apt update && apt full-upgrade   # en el más antiguo; luego reinícialo',
  },
  'join-version-line': {
    says: 'Las versiones de Proxmox de {host} y del clúster no coinciden. No se cambió nada.',
    hint: 'apt update && apt full-upgrade   # en el más antiguo; luego reinícialo',
  },
  'join-clock': {
    says: 'El reloj de {host} difiere del reloj del clúster en {seconds} s. Se permiten {most} s.',
    hint: 'chronyc makestep   # en {host}',
  },
  'join-hosts-file': {
    says: '/etc/hosts en {host} asigna su propio nombre a {address}, que no es una de sus direcciones. Los otros nodos no podrían encontrarlo.',
    hint: 'nano /etc/hosts   # en {host}: escribe su propia dirección delante de su nombre',
  },
  'join-name-unresolved': {
    says: '{host} no encuentra ninguna dirección para su propio nombre. No se cambió nada.',
    hint: 'nano /etc/hosts   # en {host}: escribe su propia dirección delante de su nombre',
  },
  'join-invalid-config': {
    says: 'La configuración de corosync de {cluster} es incoherente, así que Proxmox no agrega ningún nodo. No se cambió nada.',
    hint: 'nano /etc/pve/corosync.conf   # en {member}: da a todos los nodos los mismos enlaces y aumenta config_version',
  },
  'join-link': {
    says: '{link}: {host} no tiene ninguna interfaz de red con la dirección {address}. No se cambió nada.',
    hint: 'ip -br address   # en {host}; sus direcciones: {addresses}',
  },
  'join-range': {
    says: 'Quorum no encuentra ninguna dirección de {host} ({addresses}) en {range}, la red de {link}. No se cambió nada.',
    hint: 'Dale a {host} una dirección en {range}, o indica cuál usar: cluster join {host} {link}:ADDRESS',
  },
  'join-no-such-link':
    'El clúster {cluster} no tiene {link}. Sus enlaces: {links}. Un equipo debe unirse exactamente con esos.',
  'join-links-differ': 'Los enlaces de {host} no son los del clúster {cluster}. No se cambió nada.',
  'join-address-taken': '{link}: {address} es la dirección del nodo {node}. Indica una dirección de {host}.',
  'join-address-taken-found': 'Un nodo de {cluster} ya usa la dirección {address}. No se cambió nada.',
  'same-link-address': {
    says: 'Dos enlaces no pueden tener la misma dirección, {address}. Dale a cada uno una dirección en su propia red.',
    hint: 'ip -br address   # en {host}',
  },
  'join-lowered-votes':
    'El clúster {cluster} tiene quórum solo porque se bajaron sus votos esperados. Una unión lo anularía, y los nodos con guests en HA se reiniciarían solos. Primero recupera sus nodos fuera de línea.',
  'join-would-lose': {
    says: '{host} tiene usuarios, tokens o almacenamientos que el clúster no tiene: {lost}. Al unirse se reemplazan por los del clúster. No se cambió nada.',
    hint: 'cluster join {host} lose:sí',
  },
  'join-fingerprint': {
    says: '{member} muestra otro certificado que el que conoce su clúster. Alguien puede estar interceptando la conexión. No se cambió nada.',
    hint: 'pvenode cert info   # en {member}: compara la huella digital; luego cluster join {host}',
  },
  'join-unreachable': {
    says: '{host} no alcanza a {member} en {address}: no hay ruta, o hay un cortafuegos. No se cambió nada.',
    hint: 'ping {address}   # en {host}; los puertos 8006/tcp y 5405-5412/udp deben estar abiertos',
  },
  'join-busy': {
    says: 'Otro cambio bloquea la configuración del clúster. No se cambió nada.',
    hint: 'cluster join {host}   # otra vez en un minuto',
  },
  'join-failed': 'Proxmox informó un error al unir {host}.',
  'join-half-done': {
    says: '{host} está en la configuración de {cluster}, pero su unión se interrumpió.',
    hint: 'pvecm delnode {host}   # en {member}; luego en {host}: systemctl stop pve-cluster corosync; pmxcfs -l; rm /etc/pve/corosync.conf; rm -r /etc/corosync/*; killall pmxcfs; systemctl start pve-cluster',
  },
  'join-without-certificate': {
    says: '{host} tiene voto en {cluster} pero no un certificado válido, porque su unión terminó con un error. Los otros nodos no pueden usar su API, y ningún otro equipo se puede unir.',
    hint: 'pvecm updatecerts && systemctl restart pveproxy pvedaemon   # en {host}; luego: cluster join {host}',
  },
  'join-no-api': {
    says: '{host} tiene voto en {cluster} y un certificado, pero el reinicio de su API no ha terminado.',
    hint: 'systemctl status pveproxy pvedaemon   # en {host}',
  },
  'node-still-joining': '{node} todavía se está uniendo al clúster. Inténtalo otra vez cuando termine.',
  'node-without-certificate':
    'El nodo {node} no tiene certificado, porque su unión terminó con un error. Mientras no lo tenga, ningún otro equipo se puede unir.',
  'boot-stalled': { says: '{cause}', hint: 'systemctl list-jobs   # en {node}' },
  'node-without-api': {
    says: 'El nodo {node} volvió al clúster, pero los otros nodos no pueden usar su API. Quizá cambió su certificado.',
    hint: 'pvecm updatecerts && systemctl restart pveproxy pvedaemon   # en {node}',
  },
  'join-no-vote': {
    says: '{host} se agregó a {cluster}, pero ningún miembro ha visto su voto después de {seconds} s.',
    hint: 'pvecm status; journalctl -u corosync -u pve-cluster   # en {host} y {member}; cuando vote: cluster join {host}',
  },
  'own-cluster': '{node} ya está en el clúster {cluster}.',
  'no-own-cluster': '{node} todavía no está en un clúster.',
  'leave-online': {
    says: '{node} está en línea, según {by}. Solo se puede quitar un nodo que está apagado para siempre.',
    hint: 'node shutdown {node}   # luego desconecta sus cables de corriente y de red',
  },
  'leave-online-guests': {
    says: '{node} está en línea y tiene guests. Solo se puede quitar un nodo vacío que quede apagado para siempre.',
    hint: 'node drain {node} local:true   # luego apágalo',
  },
  'leave-one-witness': {
    says: 'Solo {by} informa que {node} está fuera de línea. Lo deben confirmar dos miembros, porque un miembro sin conexión ve a todos los demás fuera de línea.',
    hint: 'endpoints: [https://ADDRESS1:8006, https://ADDRESS2:8006]   # de {cluster}, en quorum.yaml; o enciende otro miembro',
  },
  'leave-no-majority': {
    says: 'Sin {node} solo están en línea {here} de {all} votos de {cluster}: no hay mayoría.',
    hint: 'quorum   # enciende antes los otros nodos',
  },
  'node-still-answers': {
    says: '{node} no está caído: le responde a Quorum y sus guests pueden seguir en ejecución. Repara la red entre los nodos, o apágalo.',
    hint: 'corosync-cfgtool -s   # en {node}: muestra sus enlaces',
  },
  'node-still-powered':
    'El BMC de {node} no indica que esté apagado, así que sus guests pueden seguir en ejecución. Apágalo primero.',
  'rescue-held-by-ha':
    'HA no recuperará {guests} mientras {node} siga caído, y ningún guest se puede mover mientras HA lo gestione. `node recover {node}` tiene los pasos para cada uno.',
  'leave-guests': '{node} todavía tiene guests: {guests}. El clúster los perdería.',
  'leave-ha': 'Reglas o grupos de HA todavía contienen a {node}: {rules}.',
  'leave-ha-alone': 'Reglas o grupos de HA todavía contienen a {node}: {rules}. {first} no tiene ningún otro nodo.',
  'leave-ha-in-shell': {
    says: 'Reglas o grupos de HA todavía contienen a {node}: {rules}. Quorum no puede editar los nodos de {first}.',
    hint: 'ha-manager rules set node-affinity {first} --nodes {others}   # en cualquier nodo',
  },
  'leave-replication': 'Todavía se replican guests hacia {node}: {jobs}.',
  'leave-ceph-copies':
    '{node} todavía tiene servicios de Ceph, y sus discos pueden tener copias que le faltan a Ceph. Consérvalos hasta que la redundancia esté completa: recupera {node} o agrega un nodo con OSD. Si se reinstaló, `cluster join DIRECCIÓN` da los pasos que conservan sus OSD.',
  'leave-ceph': {
    says: '{node} todavía tiene servicios de Ceph. Si se reinstaló, `cluster join DIRECCIÓN` da los pasos que conservan sus OSD.',
    hint: 'ceph -s   # si nunca volverá, quita antes sus OSD, monitor, manager y servidor de metadatos',
  },
  'leave-qdevice':
    'El clúster tiene un QDevice. Quítalo antes que el nodo. Configúralo de nuevo solo con un número par de nodos.',
  'network-carries': {
    says: '{iface} en {node} lleva la dirección de administración o de corosync ({carries}). Un error dejaría el nodo sin conexión, y Proxmox no puede revertirlo.',
    hint: '{line} console:true   # solo con alguien en la consola',
  },
  'network-pending': {
    says: 'El nodo {node} tiene cambios de red pendientes de otra persona. Se aplicarían junto con este.',
    hint: 'node revert-network {node}   # los descarta',
  },
  'network-last-node':
    'HA ejecuta guests en {node} ({sids}), y no hay otro nodo en línea que los reciba durante el cambio.',
  'network-drain-first':
    'HA ejecuta guests en {node} ({sids}). Si el cambio deja el nodo sin conexión, el nodo se aísla solo (fencing).',
  'network-bridge-used': {
    says: 'Estos guests de {node} usan {iface}: {guests}. Sin ese bridge se quedan sin red y no pueden iniciar.',
    hint: 'Primero conéctalos a otro bridge con `vm nic set`, o mígralos.',
  },
  'network-guests-unread':
    'No se eliminó {iface} de {node}, porque no se sabe si hay guests que lo usan ({subjects}): {reason}',
  'network-no-port': 'El nodo {node} no tiene la interfaz {port}. Disponibles: {known}.',
  'network-port-taken': '{port} en {node} ya es un puerto de {owner}.',
  'network-other-type': '{iface} en {node} es un {type}.',
  'network-type': '{iface} todavía no existe, así que falta su tipo.',
  'network-one-address': 'Una dirección IP solo se puede dar a un nodo.',
  'network-so-already': '{iface} ya tiene estos ajustes en {nodes}.',
  'network-which': 'Faltan los nodos que se deben cambiar.',
  'network-changed':
    'Alguien cambió la red de {node} después de planificar este trabajo ({iface} antes: {was}). El trabajo no cambió nada en este nodo.',
  'network-not-back':
    'El nodo {node} no ha vuelto desde que se cambió {iface}. No se cambió ningún otro nodo. En su consola, deshaz en /etc/network/interfaces la diferencia que se muestra arriba y luego: ifreload -a',
  'network-not-so': 'El cambio se aplicó en {node}, pero {iface} tiene ahora otros ajustes: {now}.',
})
