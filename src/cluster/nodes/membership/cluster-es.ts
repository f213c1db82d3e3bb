import { translateErrors } from '../../../core/translate.ts'
import { clusterErrorsEn } from './cluster-en.ts'
import { joinAddressErrorsEs } from './join-address-texts.ts'

export const clusterErrorsEs = translateErrors(clusterErrorsEn, {
  ...joinAddressErrorsEs,
  'unknown-host': {
    says: 'Equipo desconocido: «{given}». Equipos en quorum.yaml: {hosts}. Cualquier otro se une por su dirección, como 10.0.0.4.',
    hint: 'cluster join DIRECCIÓN',
  },
  'root-password': {
    says: 'Contraseña de root incorrecta para {place}. No se cambió nada.',
    hint: 'Corrígela bajo `hosts:` o `root:` en quorum.yaml, o quítala de ahí: entonces se te pedirá.',
  },
  'root-second-factor': {
    says: 'root@pam de {place} tiene un segundo factor, que la API de Proxmox no admite al unir un equipo. No se cambió nada.',
    hint: 'pvecm add {member} --use_ssh   # en {host}, en una consola',
  },
  'root-untrusted': {
    says: 'El worker con root no confía en el certificado de {node}: no lo indica ni quorum.yaml ni el clúster. No se cambió nada.',
    hint: 'pvenode cert info   # en {node}; compáralo con `endpoint:` y `tls:` en quorum.yaml',
  },
  'root-login-second-factor': {
    says: 'root@pam tiene un segundo factor, así que el worker con root no puede iniciar sesión en {node}. No se cambió nada.',
    hint: 'Quita `root:` de {cluster} en quorum.yaml y reinicia el worker: en 20 minutos como máximo, los trabajos te darán líneas para pegar.',
  },
  'root-other-host': {
    says: 'La dirección de {node} bajo `hosts:` no lleva al nodo {node} de {cluster}. No se cambió nada.',
    hint: 'Corrige `endpoint:` de {node} bajo `hosts:` en quorum.yaml.',
  },
  'root-unreachable': {
    says: 'El worker con root no alcanza a {node}. No se cambió nada.',
    hint: 'node status {node}',
  },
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
    says: '{host} tiene Proxmox VE {its} y el clúster {theirs}. Las versiones deben ser iguales.',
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
  'join-link': {
    says: '{link}: {host} no tiene ninguna interfaz de red con la dirección {address}. No se cambió nada.',
    hint: 'ip -br address   # en {host}; sus direcciones: {addresses}',
  },
  'join-range': {
    says: '{link} de {host} ({addresses}) no está en la red {range} del clúster, así que los nodos no podrían comunicarse.',
    hint: 'Dale a {host} una dirección en {range}, o elige la correcta: cluster join {host} {link}:ADDRESS',
  },
  'join-no-such-link': {
    says: 'El clúster {cluster} no tiene {link}. Sus enlaces: {links}. Un equipo debe unirse exactamente con esos.',
    hint: 'cluster join {host}',
  },
  'join-links-differ': {
    says: 'Los enlaces de {host} no son los del clúster {cluster}. No se cambió nada.',
    hint: 'cluster info',
  },
  'join-address-taken': {
    says: '{link}: {address} es la dirección del nodo {node}. Indica una dirección de {host}.',
    hint: 'cluster join {host} {link}:ADDRESS',
  },
  'join-address-taken-found': {
    says: 'Un nodo de {cluster} ya usa la dirección {address}. No se cambió nada.',
    hint: 'cluster info',
  },
  'same-link-address': {
    says: 'Dos enlaces no pueden tener la misma dirección, {address}. Dale a cada uno una dirección en su propia red.',
    hint: 'ip -br address   # en {host}',
  },
  'join-lowered-votes': {
    says: 'El clúster {cluster} tiene quórum solo porque se bajaron sus votos esperados. Una unión lo anularía, y los nodos con guests en HA se reiniciarían solos. Primero recupera sus nodos fuera de línea.',
    hint: 'quorum',
  },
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
  'node-without-certificate':
    'El nodo {node} no tiene certificado, porque su unión terminó con un error. Mientras no lo tenga, ningún otro equipo se puede unir.',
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
  'node-still-powered': {
    says: 'El BMC de {node} no indica que esté apagado, así que sus guests pueden seguir en ejecución. Apágalo primero.',
    hint: 'node recover {node}',
  },
  'rescue-held-by-ha': {
    says: 'HA no recuperará {guests} mientras {node} siga caído, y ningún guest se puede mover mientras HA lo gestione. `node recover {node}` tiene los pasos para cada uno.',
    hint: 'ha set {guest} state:{state}',
  },
  'leave-guests': {
    says: '{node} todavía tiene guests: {guests}. El clúster los perdería.',
    hint: 'node recover {node}',
  },
  'leave-ha': 'Reglas o grupos de HA todavía contienen a {node}: {rules}.',
  'leave-replication': 'Todavía se replican guests hacia {node}: {jobs}.',
  'leave-ceph-copies': {
    says: '{node} todavía tiene servicios de Ceph, y sus discos pueden tener copias que le faltan a Ceph. Consérvalos hasta que la redundancia esté completa: recupera {node} o agrega un nodo con OSD.',
    hint: 'ceph status',
  },
  'leave-ceph': {
    says: '{node} todavía tiene servicios de Ceph.',
    hint: 'ceph -s   # quita antes sus OSD, monitor, manager y servidor de metadatos',
  },
  'leave-qdevice': 'El clúster tiene un QDevice. Quítalo antes que el nodo y configúralo de nuevo después.',
  'network-carries': {
    says: '{iface} en {node} lleva la dirección de administración o de corosync ({carries}). Un error dejaría el nodo sin conexión, y Proxmox no puede revertirlo.',
    hint: '{line} console:true   # solo con alguien en la consola',
  },
  'network-pending': {
    says: 'El nodo {node} tiene cambios de red pendientes de otra persona. Se aplicarían junto con este.',
    hint: 'node revert-network {node}   # los descarta',
  },
  'network-drain-first':
    'HA ejecuta guests en {node} ({sids}). Si el cambio deja el nodo sin conexión, el nodo se aísla solo (fencing).',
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
