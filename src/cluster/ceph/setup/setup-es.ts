import { translateErrors } from '../../../core/translate.ts'
import { cephSetupErrorsEn, type SetupTexts } from './setup-en.ts'

export const cephSetupEs: SetupTexts = {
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
    failing: 'no apto: con fallas o desgastado',
    usb: 'no apto: USB',
    small: 'no apto: menos de 5 GiB',
    shared: 'no apto: lo ven varios nodos',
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
    existing: {
      title: 'Ceph ya tiene OSD; discos que se pueden agregar: {count}',
      why: 'Las cifras incluyen los OSD existentes.',
    },
  },
  byPaste:
    'Ningún worker tiene la contraseña de root, así que el trabajo muestra en su hilo líneas para pegar y continúa solo después de cada una.',
  pasteHow: 'Usa SSH o la consola. Quorum espera el resultado 24 horas.',
  takesDisks: 'Ceph sobrescribe estos discos vacíos:\n{disks}',
  takesNamedDisks:
    'Ceph sobrescribe los discos {disks}. Se revisan después de unir los equipos; el trabajo se detiene si alguno tiene datos.',
  takesAllDisks:
    'Ceph sobrescribe todos los discos vacíos que encuentre después de unir los equipos. No toca discos con particiones o datos.',
}

export const cephSetupErrorsEs = translateErrors(cephSetupErrorsEn, {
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
  'ceph-disk-unsuited': 'El disco {disk} de {node} no es apto para Ceph. El plan dice por qué.',
  'ceph-disk-changed': 'El disco {disk} de {node} no coincide con el plan confirmado, así que el trabajo se detuvo.',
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
  'ceph-monitor-outside': {
    says: 'El monitor de Ceph en {node} no está en el quórum, así que no se tocó ningún disco. Revisa su reloj y sus puertos 3300 y 6789, y repite la instalación.',
    hint: 'journalctl -u ceph-mon@{node}   # en una shell de {node}',
  },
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
