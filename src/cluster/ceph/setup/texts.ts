/** English and Spanish messages and errors for `ceph plan`, `ceph setup` and `ceph osd replace`. */
import { defineTranslation } from '../../../core/language.ts'
import type { Translation } from '../../../core/placeholders.ts'

export type SetupTexts = Translation<typeof cephSetupEn>

/**
 * The shell command that starts the existing OSDs on a reinstalled node. Without options, `pveceph init` keeps the
 * cluster's settings and creates the /etc/ceph/ceph.conf link that `ceph-volume` needs.
 */
export const activateOsdsLine = 'pveceph init && ceph-volume lvm activate --all'

/** How to remove a monitor that lost its data. It starts in lower case because errors embed it mid-sentence. */
export const removeMonitorEn =
  'run `ceph mon remove {monitor}`, and delete the section [mon.{monitor}] and its address in mon_host from /etc/pve/ceph.conf.'
export const removeMonitorEs =
  'ejecuta `ceph mon remove {monitor}`, y borra de /etc/pve/ceph.conf la sección [mon.{monitor}] y su dirección en mon_host.'

export const cephSetupEn = {
  args: {
    disks: 'Disks to use: pve1:sdb,pve2:sdc, or sdb for that disk on each node. Default: all empty ones',
    nodes: 'Nodes to use: pve1,pve2,pve3. Default: all',
    network: 'Network for Ceph: 10.10.0.0/24. Default: one that all nodes have, if possible without corosync',
  },
  fields: {
    space: 'Usable space',
    nodeLoss: 'If a node fails',
    diskLoss: 'If a disk fails',
    memory: 'Memory (1 GiB per TiB, plus 4 GiB per OSD)',
    network: 'Network',
  },
  diskStates: {
    empty: 'empty',
    'has-data': 'has partitions or data',
    osd: 'is an OSD',
    'in-use': 'in use',
    'odd-smart': 'left out: its SMART health is an unknown word',
    failing: 'unsuited: failing or worn out',
    usb: 'unsuited: USB',
    small: 'unsuited: under 5 GiB',
    shared: 'unsuited: several nodes see it, or one sees it twice',
  },
  space: '{usable} with 3 copies ({raw} raw), of which Ceph reserves 5 %. Stay below {limit}.',
  // What happens if a node or disk fails. One of these four is the value of `fields.nodeLoss` or `fields.diskLoss`.
  recovers: 'No data is lost. Ceph restores the third copy by itself if it stores less than {size}.',
  mayLackCopies: 'Data may be at risk: an OSD is down, or a pool has fewer than 3 copies. See `ceph status`.',
  dependsOnPools: 'That depends on the pools and their CRUSH rules. The command impact says it for each node.',
  staysDegraded:
    'No data is lost, but only 2 copies remain until it is back or replaced. A second failure stops the disks of guests.',
  memory: '{node}: needs {needed}, has {spare} to spare',
  speeds: {
    fast: 'Each node has a card for 10 Gbit/s or more, which is enough. Check that this network uses it: Proxmox does not report link speeds.',
    slow: 'Too slow: at 1 Gbit/s, restoring 1 TiB takes at least 2.4 hours and slows all guests.',
    unknown: 'Speed unknown. Ceph needs 10 Gbit/s; check it with ethtool on the nodes.',
  },
  shortages: {
    nodes: 'Ceph needs at least 3 nodes, not {count}.',
    disks: 'Ceph needs an empty disk on each of 3 nodes. There is none on {nodes}.',
    network: 'Ceph needs 10 Gbit/s, and the network cards of {nodes} are slower.',
    memory: 'Too little memory for Ceph and the running guests on {nodes}.',
  },
  risks: {
    corosync:
      'Corosync also uses {network}: recovery traffic can cost the cluster its quorum. A separate network is safer.',
    customLayout:
      'This Ceph has erasure coding or CRUSH rules of its own. The usable space assumes 3 copies on all disks, and a new OSD goes into the bucket of its node, which not every pool may use.',
    hdd: 'Hard disks (HDD) slow down the whole pool. Use SSDs for the disks of guests.',
    uneven: 'The nodes differ in capacity, so a part of the larger ones stays unused.',
  },
  recommendations: {
    ceph: {
      title: 'Recommended: Ceph',
      why: 'The nodes have the disks and the memory for it. Every write is stored on 3 nodes, so HA can restart a guest anywhere without losing data.',
    },
    array: {
      title: 'Recommended: the shared storage that you have ({arrays})',
      why: 'Your shared storage already allows HA and live migration. If it fails, all guests on it stop.',
    },
    zfs: {
      title: 'Recommended: ZFS with replication',
      why: 'Replication needs only 2 nodes, each with a ZFS pool, and 1 Gbit/s. When a node fails, its guests lose what they wrote since the last replication.',
    },
    cluster: {
      title: 'Recommended: create the cluster first',
      why: 'This host is in no cluster. The disks of other hosts can be checked after they have joined: `help cluster`',
    },
    local: {
      title: 'Recommended: local storage and backups',
      why: 'On one node, a mirror of two disks and backups on another machine protect the guests.',
    },
    existing: {
      title: 'Ceph has OSDs already; disks that can be added: {count}',
      why: 'The figures include the existing OSDs.',
    },
  },
  byPaste:
    "No worker has root's password, so the job shows lines to paste in its thread and continues by itself after each.",
  keptOsds: `Down on {node}, with the disks left untouched: {osds}. If {node} was installed anew, run this there once Ceph is installed: \`${activateOsdsLine}\``,
  pasteHow: 'Use SSH or the console. Quorum waits 24 hours for the result.',
  takesDisks: 'Ceph overwrites these empty disks:\n{disks}',
  takesNamedDisks:
    'Ceph overwrites the disks {disks}. They are checked after the hosts have joined; the job stops if one has data.',
  takesAllDisks:
    'Ceph overwrites every empty disk that it finds after the hosts have joined. Disks with partitions or data are not touched.',
} as const

export const cephSetupEs = defineTranslation(cephSetupEn, {
  args: {
    disks: 'Discos: pve1:sdb,pve2:sdc, o sdb para ese disco en cada nodo. Por defecto: todos los vacíos',
    nodes: 'Nodos que se usan: pve1,pve2,pve3. Por defecto: todos',
    network: 'Red para Ceph: 10.10.0.0/24. Por defecto: una común a todos los nodos, si es posible sin corosync',
  },
  fields: {
    space: 'Espacio útil',
    nodeLoss: 'Si falla un nodo',
    diskLoss: 'Si falla un disco',
    memory: 'Memoria (1 GiB por TiB, más 4 GiB por OSD)',
    network: 'Red',
  },
  diskStates: {
    empty: 'vacío',
    'has-data': 'tiene particiones o datos',
    osd: 'es un OSD',
    'in-use': 'en uso',
    'odd-smart': 'omitido: su estado SMART es una palabra desconocida',
    failing: 'no apto: con fallas o desgastado',
    usb: 'no apto: USB',
    small: 'no apto: menos de 5 GiB',
    shared: 'no apto: lo ven varios nodos, o uno lo ve dos veces',
  },
  space: '{usable} con 3 copias ({raw} en bruto), de los que Ceph reserva el 5 %. No pases de {limit}.',
  recovers: 'No se pierden datos. Ceph repone la tercera copia por sí solo si guarda menos de {size}.',
  mayLackCopies: 'Puede haber datos en riesgo: hay un OSD caído, o un pool con menos de 3 copias. Mira `ceph status`.',
  dependsOnPools: 'Depende de los pools y sus reglas CRUSH. El comando impact lo indica para cada nodo.',
  staysDegraded:
    'No se pierden datos, pero quedan solo 2 copias hasta que vuelva o se reemplace. Una segunda falla detiene los discos de los guests.',
  memory: '{node}: necesita {needed}, dispone de {spare}',
  speeds: {
    fast: 'Cada nodo tiene una tarjeta de 10 Gbit/s o más, lo que basta. Revisa que esta red la use: Proxmox no informa la velocidad de los enlaces.',
    slow: 'Demasiado lenta: a 1 Gbit/s, reponer 1 TiB tarda al menos 2.4 horas y hace lentos a todos los guests.',
    unknown: 'Velocidad desconocida. Ceph necesita 10 Gbit/s; revísala con ethtool en los nodos.',
  },
  shortages: {
    nodes: 'Ceph necesita al menos 3 nodos, no {count}.',
    disks: 'Ceph necesita un disco vacío en cada uno de 3 nodos. No hay ninguno en {nodes}.',
    network: 'Ceph necesita 10 Gbit/s, y las tarjetas de red de {nodes} son más lentas.',
    memory: 'Falta memoria para Ceph y los guests en ejecución en {nodes}.',
  },
  risks: {
    corosync:
      'Corosync también usa {network}: el tráfico de una recuperación puede dejar al clúster sin quórum. Una red aparte es más segura.',
    customLayout:
      'Este Ceph usa erasure coding o reglas CRUSH propias. El espacio útil supone 3 copias en todos los discos, y un OSD nuevo va al bucket de su nodo, que quizá no todos los pools usen.',
    hdd: 'Los discos mecánicos (HDD) hacen lento todo el pool. Usa SSD para los discos de los guests.',
    uneven: 'Los nodos tienen capacidades distintas, así que una parte de los más grandes queda sin usar.',
  },
  recommendations: {
    ceph: {
      title: 'Recomendación: Ceph',
      why: 'Los nodos tienen los discos y la memoria necesarios. Cada escritura se guarda en 3 nodos, así que HA puede reiniciar un guest en cualquiera sin perder datos.',
    },
    array: {
      title: 'Recomendación: el almacenamiento compartido que ya tienes ({arrays})',
      why: 'Tu almacenamiento compartido ya permite HA y migración en vivo. Si falla, se detienen todos sus guests.',
    },
    zfs: {
      title: 'Recomendación: ZFS con replicación',
      why: 'La replicación solo necesita 2 nodos, cada uno con un pool ZFS, y 1 Gbit/s. Si falla un nodo, sus guests pierden lo escrito desde la última replicación.',
    },
    cluster: {
      title: 'Recomendación: crear primero el clúster',
      why: 'Este equipo no está en un clúster. Los discos de otros equipos se pueden revisar después de unirlos: `help cluster`',
    },
    local: {
      title: 'Recomendado: almacenamiento local y respaldos',
      why: 'Con un solo nodo, un espejo de dos discos y respaldos en otra máquina protegen a los guests.',
    },
    existing: {
      title: 'Ceph ya tiene OSD; discos que se pueden agregar: {count}',
      why: 'Las cifras incluyen los OSD existentes.',
    },
  },
  byPaste:
    'Ningún worker tiene la contraseña de root, así que el trabajo muestra en su hilo líneas para pegar y continúa solo después de cada una.',
  keptOsds: `Caídos en {node}, con sus discos intactos: {osds}. Si {node} se reinstaló, ejecuta esto ahí cuando Ceph esté instalado: \`${activateOsdsLine}\``,
  pasteHow: 'Usa SSH o la consola. Quorum espera el resultado 24 horas.',
  takesDisks: 'Ceph sobrescribe estos discos vacíos:\n{disks}',
  takesNamedDisks:
    'Ceph sobrescribe los discos {disks}. Se revisan después de unir los equipos; el trabajo se detiene si alguno tiene datos.',
  takesAllDisks:
    'Ceph sobrescribe todos los discos vacíos que encuentre después de unir los equipos. No toca discos con particiones o datos.',
})

// `says` is the error message, and `hint` is what to try next: a chat command, or advice in words.
export const cephSetupErrorsEn = {
  'ceph-few-nodes': {
    says: 'Ceph needs at least 3 nodes, not {count}: with fewer, one failure stops all its disks.',
    hint: 'ceph plan',
  },
  'ceph-few-disks': {
    says: 'Ceph needs a disk on each of 3 nodes, and has none for {nodes}. A disk with partitions or data is used only if you name it.',
    hint: 'ceph plan',
  },
  'ceph-node-offline': {
    says: 'Node {node} is offline. Bring it back, or name the others with the argument nodes.',
    hint: 'why {node}',
  },
  'ceph-not-answering': {
    says: 'Ceph does not answer: its monitors have no quorum, or no manager runs.',
    hint: 'ceph status',
  },
  'ceph-unknown-disk': { says: 'There is no disk "{given}". Name whole disks, such as pve1:sdb.', hint: 'ceph plan' },
  'ceph-disk-has-data': {
    says: 'Disk {disk} on {node} has partitions or data, so it was not touched.',
    hint: 'Choose an empty disk (`ceph plan`). If the data can be lost, a setup wipes the disks that you name when you add wipe:yes.',
  },
  'ceph-disk-in-use': {
    says: 'Disk {disk} on {node} is mounted, or belongs to the system, LVM, ZFS, RAID or an OSD. Quorum never wipes such a disk.',
    hint: 'Choose another disk (`ceph plan`), or free this one in Proxmox: {node} → Disks.',
  },
  'ceph-disk-is-osd': {
    says: `Disk {disk} on {node} holds an OSD, which may have copies that Ceph needs. Quorum never wipes it. If {node} was installed anew, run this there once Ceph is installed: \`${activateOsdsLine}\``,
    hint: 'ceph status',
  },
  'ceph-monitor-lost': {
    says: `Ceph lists the monitor {monitor}, but {node} does not have its data. Nothing was changed. If {node} was installed anew: on {member}, ${removeMonitorEn} Then repeat the setup.`,
    hint: 'ceph status',
  },
  'ceph-disk-unsuited': { says: 'Disk {disk} on {node} is not suited for Ceph. The plan says why.', hint: 'ceph plan' },
  'ceph-disk-changed': {
    says: 'Disk {disk} on {node} differs from the confirmed plan, so the job stopped.',
    hint: 'ceph plan',
  },
  'ceph-disk-no-serial': {
    says: 'Disk {disk} on {node} has data and no serial number, so another disk could be mistaken for it. Wipe it in Proxmox, under "Disks".',
    hint: 'ceph plan',
  },
  'ceph-wipe-unnamed': {
    says: 'Only disks that you name are wiped, as in disks:pve1:sdb,pve2:sdb,pve3:sdb.',
    hint: 'ceph plan',
  },
  'ceph-bad-network': { says: '"{given}" is not an IPv4 network such as 10.10.0.0/24.', hint: 'ceph plan' },
  'ceph-other-network': {
    says: 'Ceph already uses the network {network}. Changing it would cut off its monitors.',
    hint: 'ceph plan',
  },
  'ceph-no-network': { says: 'The nodes have no IPv4 network in common.', hint: 'help node network' },
  'ceph-no-address': { says: 'Node {node} has no IPv4 address in {network}.', hint: 'node show {node}' },
  'ceph-several-addresses': {
    says: 'Node {node} has several addresses in {network}; a monitor needs exactly one.',
    hint: 'node show {node}',
  },
  'ceph-no-release': {
    says: 'Node {node} cannot install the Ceph release "{release}". It offers: {releases}.',
    hint: 'help ceph setup',
  },
  'ceph-other-release': {
    says: 'The cluster has Ceph {release} already, and all nodes need the same release. Leave out the argument release.',
    hint: 'help ceph setup',
  },
  'ceph-release-behind': {
    says: 'The cluster has Ceph {release}, which node {node} cannot install. It offers: {releases}.',
    hint: 'Bring all nodes to the same version of Proxmox VE, or upgrade Ceph first. Their versions: `node list`',
  },
  'ceph-bad-name': {
    says: '"{name}" is not a storage name: begin with a letter, and use at least 2 letters or digits.',
    hint: 'help ceph setup',
  },
  'ceph-name-taken': {
    says: 'Another storage or Ceph pool is named {name}. Choose another name.',
    hint: 'storage list',
  },
  'ceph-monitor-outside': {
    says: 'The Ceph monitor on {node} is not in the quorum, so no disk was touched. Check its clock and its ports 3300 and 6789, then repeat the setup.',
    hint: 'node log {node} service:ceph-mon@{node}',
  },
  'ceph-no-result': { says: '{node} does not show the result of `{action}`, so the job stopped.', hint: 'ceph status' },
  'ceph-unknown-osd': { says: 'There is no OSD "{given}". OSDs: {osds}', hint: 'ceph status' },
  'ceph-osd-changed': {
    says: 'Somebody has marked {osd} in again or removed it, so the replacement stopped.',
    hint: 'ceph status',
  },
  'ceph-disk-has-osds': {
    says: 'Disk {disk} carries several OSDs, and Quorum replaces only disks with one.',
    hint: 'Replace it in Proxmox: {node} → Ceph → OSD.',
  },
  'ceph-no-osds': { says: 'This cluster has no Ceph OSDs.', hint: 'ceph plan' },
  'ceph-last-copy': {
    says: '{osd} may hold the last copy of some data, or one that Ceph needs to keep running, so it is not removed. Bring back the OSDs that are down or add empty disks, and wait for the recovery.',
    hint: 'ceph status',
  },
  'ceph-few-copies': {
    says: 'Pool {pool} (size {size}, min_size {minSize}) cannot safely do without {osd}, and no other OSD can take its data. Add an empty disk to {node} first.',
    hint: 'ceph plan',
  },
  'ceph-few-chunks': {
    says: 'The erasure-coded pool {pool} (size {size}, min_size {minSize}) could stop or lose its redundancy without {osd}, and no other OSD can take its chunks. Add an empty disk to {node} first.',
    hint: 'ceph plan',
  },
  'ceph-layout-unknown': { says: '{reason}', hint: 'ceph status' },
  'ceph-osd-unlocated': {
    says: 'It is unknown to which node of the cluster {osd} belongs. Either it has never started, or the node that Quorum connects to has no Ceph and cannot tell.',
    hint: 'Remove it in Proxmox (node → Ceph → OSD), then add the new disk: `ceph setup`',
  },
  'ceph-disk-other-class': {
    says: 'Disk {disk} is of the type {type}, and the pools of {osd} need the device class {deviceClass}.',
    hint: 'ceph plan',
  },
  'ceph-no-room': {
    says: 'Ceph is too full to do without {osd}, so it is not removed. Add an empty disk to {node} first, or delete data.',
    hint: 'ceph status',
  },
  'ceph-disk-too-small': { says: 'Disk {disk} is smaller than {osd} ({size}).', hint: 'ceph plan' },
  'ceph-recovery-paused': {
    says: 'The Ceph flag {flag} is set, so the replacement could not finish.',
    hint: 'ceph status',
  },
  'ceph-recovery-unfinished': {
    says: 'Ceph has not finished copying the data of {osd} after 7 days.',
    hint: 'ceph status',
  },
  'ceph-no-new-disk': {
    says: '{osd} is removed, but no new empty disk appeared on {node} within 7 days. Insert one, then add it.',
    hint: 'ceph setup',
  },
} as const

export const cephSetupErrorsEs = defineTranslation(cephSetupErrorsEn, {
  'ceph-few-nodes': 'Ceph necesita al menos 3 nodos, no {count}: con menos, una falla detiene todos sus discos.',
  'ceph-few-disks':
    'Ceph necesita un disco en cada uno de 3 nodos, y no tiene ninguno para {nodes}. Un disco con particiones o datos solo se usa si lo nombras.',
  'ceph-node-offline': 'El nodo {node} está fuera de línea. Recupéralo, o nombra los demás con el argumento nodes.',
  'ceph-not-answering': 'Ceph no responde: sus monitores no tienen quórum, o no funciona ningún manager.',
  'ceph-unknown-disk': 'No existe el disco «{given}». Nombra discos enteros, como pve1:sdb.',
  'ceph-disk-has-data': {
    says: 'El disco {disk} de {node} tiene particiones o datos, así que no se tocó.',
    hint: 'Elige un disco vacío (`ceph plan`). Si los datos se pueden perder, la instalación borra los discos que nombres cuando agregas wipe:yes.',
  },
  'ceph-disk-in-use': {
    says: 'El disco {disk} de {node} está montado, o pertenece al sistema, a LVM, ZFS, RAID o a un OSD. Quorum nunca borra un disco así.',
    hint: 'Elige otro disco (`ceph plan`), o libera este en Proxmox: {node} → Disks.',
  },
  'ceph-disk-is-osd': `El disco {disk} de {node} tiene un OSD, que puede guardar copias que Ceph necesita. Quorum nunca lo borra. Si {node} se reinstaló, ejecuta esto ahí cuando Ceph esté instalado: \`${activateOsdsLine}\``,
  'ceph-monitor-lost': `Ceph tiene registrado el monitor {monitor}, pero {node} no tiene sus datos. No se cambió nada. Si {node} se reinstaló: en {member}, ${removeMonitorEs} Luego repite la instalación.`,
  'ceph-disk-unsuited': 'El disco {disk} de {node} no es apto para Ceph. El plan dice por qué.',
  'ceph-disk-changed': 'El disco {disk} de {node} no coincide con el plan confirmado, así que el trabajo se detuvo.',
  'ceph-disk-no-serial':
    'El disco {disk} de {node} tiene datos y no tiene número de serie, así que podría confundirse con otro. Bórralo en Proxmox, en «Disks».',
  'ceph-wipe-unnamed': 'Solo se borran los discos que nombras, como en disks:pve1:sdb,pve2:sdb,pve3:sdb.',
  'ceph-bad-network': '«{given}» no es una red IPv4 como 10.10.0.0/24.',
  'ceph-other-network': 'Ceph ya usa la red {network}. Cambiarla dejaría incomunicados a sus monitores.',
  'ceph-no-network': 'Los nodos no tienen ninguna red IPv4 en común.',
  'ceph-no-address': 'El nodo {node} no tiene una dirección IPv4 en {network}.',
  'ceph-several-addresses':
    'El nodo {node} tiene varias direcciones en {network}; un monitor necesita exactamente una.',
  'ceph-no-release': 'El nodo {node} no puede instalar la versión «{release}» de Ceph. Ofrece: {releases}.',
  'ceph-other-release':
    'El clúster ya tiene Ceph {release}, y todos los nodos necesitan la misma versión. Omite el argumento release.',
  'ceph-release-behind': {
    says: 'El clúster tiene Ceph {release}, que el nodo {node} no puede instalar. Ofrece: {releases}.',
    hint: 'Lleva todos los nodos a la misma versión de Proxmox VE, o actualiza primero Ceph. Sus versiones: `node list`',
  },
  'ceph-bad-name':
    '«{name}» no es un nombre de almacenamiento: empieza con una letra y usa al menos 2 letras o cifras.',
  'ceph-name-taken': 'Ya hay otro almacenamiento o pool de Ceph llamado {name}. Elige otro nombre.',
  'ceph-monitor-outside':
    'El monitor de Ceph en {node} no está en el quórum, así que no se tocó ningún disco. Revisa su reloj y sus puertos 3300 y 6789, y repite la instalación.',
  'ceph-no-result': '{node} no muestra el resultado de `{action}`, así que el trabajo se detuvo.',
  'ceph-unknown-osd': 'No existe el OSD «{given}». Hay: {osds}',
  'ceph-osd-changed': 'Alguien volvió a marcar {osd} como in o lo quitó, así que el reemplazo se detuvo.',
  'ceph-disk-has-osds': {
    says: 'El disco {disk} tiene varios OSD, y Quorum solo reemplaza discos con uno.',
    hint: 'Reemplázalo en Proxmox: {node} → Ceph → OSD.',
  },
  'ceph-no-osds': 'Este clúster no tiene ningún OSD de Ceph.',
  'ceph-last-copy':
    '{osd} puede tener la última copia de algunos datos, o una que Ceph necesita para funcionar, así que no se quita. Recupera los OSD caídos o agrega discos vacíos, y espera la recuperación.',
  'ceph-few-copies':
    'El pool {pool} (size {size}, min_size {minSize}) no puede prescindir de {osd} sin riesgo, y ningún otro OSD puede recibir sus datos. Primero agrega un disco vacío a {node}.',
  'ceph-few-chunks':
    'El pool {pool} (erasure coding, size {size}, min_size {minSize}) podría detenerse o perder su redundancia sin {osd}, y ningún otro OSD puede recibir sus fragmentos. Primero agrega un disco vacío a {node}.',
  'ceph-layout-unknown': '{reason}',
  'ceph-osd-unlocated': {
    says: 'No se sabe a qué nodo del clúster pertenece {osd}. O nunca se inició, o el nodo al que se conecta Quorum no tiene Ceph y no puede saberlo.',
    hint: 'Quítalo en Proxmox (nodo → Ceph → OSD) y luego agrega el disco nuevo: `ceph setup`',
  },
  'ceph-disk-other-class':
    'El disco {disk} es de tipo {type}, y los pools de {osd} necesitan la clase de dispositivo {deviceClass}.',
  'ceph-no-room':
    'Ceph está demasiado lleno para prescindir de {osd}, así que no se quita. Primero agrega un disco vacío a {node}, o elimina datos.',
  'ceph-disk-too-small': 'El disco {disk} es más pequeño que {osd} ({size}).',
  'ceph-recovery-paused': 'El indicador {flag} de Ceph está activo, así que el reemplazo no podría terminar.',
  'ceph-recovery-unfinished': 'Ceph no terminó de copiar los datos de {osd} después de 7 días.',
  'ceph-no-new-disk':
    '{osd} se quitó, pero en 7 días no apareció ningún disco vacío nuevo en {node}. Inserta uno y luego agrégalo.',
})
