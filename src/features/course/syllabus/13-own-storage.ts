import { checkAllOnline, checkDisksOn, checkRunning, findVm, reportDeleted } from '../common-checks.ts'
import { type Finding, fillFinding, type Lesson, type LessonFacts } from '../lesson.ts'
import { call, createVm, startVm, waitForStatistics, web1 } from '../starting-steps.ts'

const findings = {
  noCeph: {
    en: 'There is no Ceph storage yet: `/pve ceph setup vms`',
    es: 'Todavía no hay un almacenamiento Ceph: `/pve ceph instalar vms`',
  },
  noDiskLost: {
    en: 'Ceph has not lost a disk. Pull one, and leave it out: `/pve learn cut pve2 disk`',
    es: 'Ceph no ha perdido ningún disco. Saca uno y déjalo fuera: `/pve aprender cortar pve2 disco`',
  },
  noSpare: {
    en: '{node} has no other OSD for the third copy. Use its empty disk: `/pve ceph osd replace {id}`',
    es: '{node} no tiene otro OSD para la tercera copia. Usa su disco vacío: `/pve ceph osd reemplazar {id}`',
  },
  degraded: {
    en: 'Some data still lacks its third copy. Ceph waits ten simulated minutes before it rebuilds it: `/pve ceph status`',
    es: 'A algunos datos todavía les falta su tercera copia. Ceph espera diez minutos simulados antes de rehacerla: `/pve ceph estado`',
  },
}

export const ownStorage: Lesson = {
  id: 'own-storage',
  title: { en: 'Your own storage from three servers', es: 'Tu propio almacenamiento con tres servidores' },
  isOptional: true,
  start: {
    scenario: 'cluster',
    steps: [
      call('DELETE', '/storage/NASAccess'),
      call('DELETE', '/storage/Storage'),
      createVm(web1, 'pve1', { scsi0: 'local-lvm:4' }),
      startVm(web1, 'pve1'),
      waitForStatistics,
    ],
  },
  terms: ['Ceph', 'OSD', 'monitor', 'pool', 'degraded'],
  rightAnswer: 'b',
  async check(facts): Promise<Finding[]> {
    const offline = checkAllOnline(facts)
    if (offline.length > 0) return offline
    const guest = findVm(facts, web1)
    if (!guest) return reportDeleted(web1)
    const pools = facts.storages.filter(({ type }) => type === 'rbd').map(({ storage }) => storage)
    if (pools.length === 0) return [findings.noCeph]
    const config = await facts.proxmox.guestConfig(guest, { signal: facts.signal })
    return [...checkDisksOn(guest, config, pools), ...checkRunning(facts, web1), ...(await checkRecovered(facts))]
  },
  text: {
    en: {
      title: 'Your own storage from three servers',
      explanation: [
        'The NAS of lesson 7 was a single point of failure. Ceph builds shared storage from the disks inside the nodes instead, and that makes the cluster truly hyperconverged. The price is memory, a fast network and disk space.',
        'Each of your nodes has two empty disks. A service called OSD runs each disk, and the monitors keep track of which OSDs work. A pool stores all data three times, once on each node.',
        'When a disk fails, its data is degraded: two copies are left, and the VMs keep working. After ten minutes Ceph gives up on the disk and makes the third copy again, on the other disk of that node.',
      ],
      goal: 'web1 runs from Ceph, a disk is pulled out, and all data has three copies again.',
      steps: [
        'Speed up the clock with `/pve learn speed 20`, and see what your disks would give: `/pve ceph plan`',
        'Build it, confirm, and wait until it has finished: `/pve ceph setup vms`',
        'Move the website there: `/pve vm disk move web1 scsi0 vms`',
        'Pull a disk out of a running server: `/pve learn cut pve2 disk`',
        'Repeat `/pve ceph status` until Ceph has made the missing copies.',
      ],
      hints: [
        'Leave the disk out and all nodes on. `/pve vm list` shows that web1 has never stopped.',
        'Ceph repairs itself, so you only have to wait. `/pve learn speed 50` makes that shorter.',
      ],
      question: 'Six disks of 1 TB are in a pool with three copies. At most how much data fits?',
      answers: {
        a: { text: '6 TB.', feedback: 'That is the raw space. Everything is stored three times.' },
        b: {
          text: '2 TB.',
          feedback:
            'A third of the raw space. Use much less: to repair itself as it just did, one disk of a node must have room for the data of both.',
        },
        c: {
          text: '5 TB.',
          feedback: 'That would be RAID 5 inside one server. Ceph keeps whole copies, so that a whole node can fail.',
        },
      },
    },
    es: {
      title: 'Tu propio almacenamiento con tres servidores',
      explanation: [
        'El NAS de la lección 7 era un punto único de falla. Ceph, en cambio, crea almacenamiento compartido con los discos de los propios nodos, y así el clúster es hiperconvergente de verdad. El precio es memoria, una red rápida y espacio en disco.',
        'Cada uno de tus nodos tiene dos discos vacíos. Un servicio llamado OSD maneja cada disco, y los monitores registran qué OSD funcionan. Un pool guarda todos los datos tres veces, una en cada nodo.',
        'Cuando falla un disco, sus datos quedan degradados: hay dos copias y las VM siguen funcionando. A los diez minutos Ceph da el disco por perdido y rehace la tercera copia en el otro disco de ese nodo.',
      ],
      goal: 'que web1 funcione desde Ceph, que haya un disco fuera y que todos los datos vuelvan a tener tres copias.',
      steps: [
        'Acelera el reloj con `/pve aprender velocidad 20` y mira cuánto rendirían tus discos: `/pve ceph planificar`',
        'Instálalo, confirma y espera a que termine: `/pve ceph instalar vms`',
        'Mueve ahí el sitio web: `/pve vm disco mover web1 scsi0 vms`',
        'Saca un disco de un servidor encendido: `/pve aprender cortar pve2 disco`',
        'Repite `/pve ceph estado` hasta que Ceph haya rehecho las copias que faltan.',
      ],
      hints: [
        'Deja el disco fuera y todos los nodos encendidos. `/pve vm listar` muestra que web1 nunca se detuvo.',
        'Ceph se repara solo, así que basta con esperar. Con `/pve aprender velocidad 50` esperas menos.',
      ],
      question: 'Hay seis discos de 1 TB en un pool con tres copias. ¿Cuántos datos caben como máximo?',
      answers: {
        a: { text: '6 TB.', feedback: 'Ese es el espacio bruto. Todo se guarda tres veces.' },
        b: {
          text: '2 TB.',
          feedback:
            'Un tercio del espacio bruto. Usa bastante menos: para repararse como acaba de hacerlo, en un disco de un nodo deben caber los datos de los dos.',
        },
        c: {
          text: '5 TB.',
          feedback:
            'Eso sería un RAID 5 dentro de un servidor. Ceph guarda copias completas, para que pueda fallar un nodo entero.',
        },
      },
    },
  },
}

async function checkRecovered({ proxmox, signal }: LessonFacts): Promise<Finding[]> {
  const [ceph, osds] = await Promise.all([proxmox.cephState('pve1', { signal }), proxmox.cephOsds('pve1', { signal })])
  const lost = osds.find(({ isUp }) => !isUp)
  const isReplaced = (await proxmox.clusterTasks({ signal })).some(({ type }) => type === 'cephdestroyosd')
  if (!lost && !isReplaced) return [findings.noDiskLost]
  if (lost && !osds.some(({ node, isUp }) => node === lost.node && isUp))
    return [fillFinding(findings.noSpare, { node: lost.node ?? '?', id: lost.id })]
  const isClean = ceph.state === 'running' && ceph.status.pgStates.every(({ states }) => states.includes('clean'))
  return isClean ? [] : [findings.degraded]
}
