/** Explanations of what Proxmox refuses about Ceph. */
export const cephRefusalsEs = {
  'pve-ceph-not-installed': { says: 'Ceph no está instalado en ese nodo.', hint: 'ceph plan' },
  'pve-ceph-not-initialized': { says: 'Ceph está instalado, pero aún no está configurado.', hint: 'ceph setup' },
  'pve-ceph-no-monitor': { says: 'Ceph aún no tiene ningún monitor.', hint: 'ceph setup' },
  'pve-ceph-no-answer': {
    says: 'Ceph no responde. Puede que sus monitores estén eligiendo un líder, lo que toma segundos, o que le falte la mayoría de los monitores o un manager activo.',
    hint: 'ceph status',
  },
  'pve-ceph-no-address': {
    says: '{node} no tiene ninguna dirección activa en la red de Ceph {network}.',
    hint: 'node network {node}',
  },
  'pve-ceph-several-addresses': {
    says: '{node} tiene varias direcciones en {network}, y un monitor necesita exactamente una.',
    hint: 'node network {node}',
  },
  'pve-ceph-wrong-address': {
    says: '{address} no es una dirección activa de {node} en la red de Ceph.',
    hint: 'node network {node}',
  },
  'pve-ceph-monitor-exists': {
    says: 'Ya existe un monitor con esa dirección o ese nombre. Basta uno por nodo.',
    hint: 'ceph status',
  },
  'pve-ceph-last-monitor': {
    says: 'Ese es el último monitor, y Ceph no puede funcionar sin él.',
    hint: 'ceph setup   # agrega los monitores que faltan',
  },
  'pve-ceph-service-exists': {
    says: 'El nodo ya tiene ese servicio de Ceph, o los restos de uno anterior.',
    hint: 'ceph status',
  },
  'pve-ceph-no-such-service': {
    says: 'El nodo no tiene ese servicio de Ceph. Puede estar en otro nodo.',
    hint: 'ceph status',
  },
  'pve-ceph-service-failed': { says: 'El servicio {unit} falló o no está en ese nodo.', hint: 'ceph status' },
  'pve-ceph-unhealthy': {
    says: 'Proxmox no reinicia los servicios de Ceph mientras Ceph tenga problemas.',
    hint: 'ceph status',
  },
  'pve-ceph-no-such-disk': {
    says: 'El nodo no tiene un disco utilizable en esa ruta. Una ruta tiene la forma /dev/sdb.',
    hint: 'ceph plan   # muestra los discos libres',
  },
  'pve-ceph-disk-in-use': {
    says: '{disk} está en uso: tiene particiones, un sistema de archivos, LVM o un OSD.',
    hint: 'ceph plan   # muestra los discos libres',
  },
  'pve-ceph-wipe-failed': {
    says: 'No se pudo borrar {disk}. Algo lo sigue usando, o está dañado.',
    hint: 'ceph plan   # muestra los discos libres',
  },
  'pve-ceph-unsuited-db-disk': {
    says: 'El disco para la base de datos o el registro del OSD es muy pequeño, o se usa para otra cosa.',
    hint: 'ceph plan   # muestra los discos libres',
  },
  'pve-ceph-volume-failed': {
    says: 'Ceph no pudo preparar o limpiar el disco. Puede estar dañado o tener los restos de un OSD.',
    hint: 'ceph plan   # muestra los discos libres',
  },
  'pve-ceph-no-such-osd': { says: 'Ceph no tiene ningún OSD con ese número.', hint: 'ceph status' },
  'pve-ceph-osd-elsewhere': { says: '{osd} no está en {node}: está en otro nodo o no existe.', hint: 'ceph status' },
  'pve-ceph-osd-without-lvm': {
    says: 'El nodo no tiene un volumen LVM para osd.{id}. Falta su disco, o se creó sin LVM.',
    hint: 'ceph status',
  },
  'pve-ceph-osd-in': {
    says: 'Ceph aún coloca datos en ese OSD. Debe estar fuera (out) y detenido antes de destruirlo.',
    hint: 'help ceph osd replace',
  },
  'pve-ceph-osd-up': {
    says: 'Ese OSD sigue en ejecución. Debe estar detenido antes de destruirlo.',
    hint: 'help ceph osd replace',
  },
  'pve-ceph-storage-name': {
    says: '{storage} no sirve como nombre de un almacenamiento. Empieza con una letra y usa letras, dígitos y guiones.',
    hint: 'storage list   # muestra los nombres ocupados',
  },
  'pve-ceph-storage-exists': {
    says: 'El pool {pool} existe, pero no se le agregó un almacenamiento: ya hay uno con ese nombre.',
    hint: 'storage show {pool}',
  },
  'pve-ceph-too-many-pgs': {
    says: 'Los OSD no soportan tantos grupos de colocación. El pool necesita menos grupos, o Ceph más discos.',
    hint: 'ceph plan   # muestra los discos libres',
  },
  'pve-ceph-pool-settings': {
    says: 'El pool existe, pero Ceph rechazó estos ajustes: {settings}. size debe ser al menos 2, min_size no puede superar a size y la regla CRUSH debe existir.',
    hint: 'ceph status',
  },
  'pve-ceph-no-such-pool': { says: 'Ceph no tiene ningún pool {pool}.', hint: 'ceph status' },
  'pve-ceph-pool-in-use': {
    says: 'El pool {pool} aún contiene discos de guests. Muévelos o elimínalos primero.',
    hint: 'storage show {storage}',
  },
  'pve-ceph-fs-no-mds': {
    says: 'Un CephFS nuevo necesita un servidor de metadatos (MDS) en espera, y no hay ninguno.',
    hint: 'pveceph mds create   # en una shell de un nodo',
  },
  'pve-ceph-fs-mds-name': {
    says: 'El nombre de un servidor de metadatos (MDS) no puede empezar con un dígito.',
    hint: 'pveceph mds create --name mds1   # en una shell de un nodo',
  },
  'pve-ceph-fs-active': {
    says: 'No se puede eliminar un CephFS mientras lo atienda un servidor de metadatos (MDS).',
    hint: 'pveceph stop --service mds   # en cada nodo; esto detiene todos los CephFS',
  },
  'pve-ceph-fs-exists': {
    says: 'Ya existe un CephFS con ese nombre, o uno de sus pools.',
    hint: 'pvesh get /nodes/localhost/ceph/fs   # en una shell de un nodo',
  },
  'pve-ceph-fs-unknown': {
    says: 'No existe ningún CephFS {name}.',
    hint: 'pvesh get /nodes/localhost/ceph/fs   # en una shell de un nodo',
  },
  'pve-ceph-unsupported': { says: 'Esta versión de Proxmox no ofrece esa operación para Ceph.', hint: 'ceph status' },
  'pve-ceph-refused': { says: 'El propio Ceph rechazó la solicitud.', hint: 'ceph status' },
  'storage-timeout': {
    says: 'El almacenamiento o su nodo no respondió a tiempo. Un pool de Ceph se bloquea así mientras hay muy pocas copias de sus datos disponibles.',
    hint: 'node list   # para Ceph: `ceph status`',
  },
} as const
