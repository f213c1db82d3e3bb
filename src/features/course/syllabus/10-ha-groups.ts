import { readHa, sidOf } from '../../../cluster/guests/ha-state.ts'
import { listGroups } from '../../../cluster/ha/groups.ts'
import { findStartBlockers } from '../../../cluster/ha/prediction/start-blockers.ts'
import { readStartFacts } from '../../../cluster/ha/prediction/start-facts.ts'
import type { Guest } from '../../../proxmox/port.ts'
import { findVm, reportDeleted } from '../common-checks.ts'
import { type Finding, fillFinding, type Lesson, type LessonFacts } from '../lesson.ts'
import { createVm, nodeNames, startVm, waitForStatistics, web1 } from '../starting-steps.ts'

const findings = {
  notManaged: { en: 'HA does not manage web1 yet.', es: 'HA todavía no administra web1.' },
  notStarted: {
    en: 'HA is not asked to keep web1 running: `/pve ha set {vmid} state:started`',
    es: 'HA no tiene la orden de mantener web1 en ejecución: `/pve ha ajustar {vmid} state:started`',
  },
  noGroup: {
    en: 'web1 is in no HA group. Create the group as in step 1, then: `/pve ha set {vmid} group:web`',
    es: 'web1 no está en ningún grupo de HA. Crea el grupo como en el paso 1 y luego: `/pve ha ajustar {vmid} group:web`',
  },
  noOrder: {
    en: 'The group needs all three nodes, each with a different priority: `/pve ha group set {group} nodes:pve1:3,pve2:2,pve3:1`',
    es: 'El grupo necesita los tres nodos, cada uno con distinta prioridad: `/pve ha grupo ajustar {group} nodes:pve1:3,pve2:2,pve3:1`',
  },
  blocked: {
    en: 'web1 could not start on {nodes}: its device {key} depends on {storage}.',
    es: 'web1 no podría iniciar en {nodes}: su dispositivo {key} depende de {storage}.',
  },
}

export const haGroups: Lesson = {
  id: 'ha-groups',
  title: { en: 'High availability and HA groups', es: 'Alta disponibilidad y grupos de HA' },
  start: {
    scenario: 'cluster',
    steps: [
      createVm(web1, 'pve1', { ide2: 'local:iso/alpine-virt-3.22.iso,media=cdrom' }),
      startVm(web1, 'pve1'),
      waitForStatistics,
    ],
  },
  terms: ['HA', 'HA group', 'priority', 'failover', 'failback'],
  rightAnswer: 'b',
  async check(facts): Promise<Finding[]> {
    const guest = findVm(facts, web1)
    if (!guest) return reportDeleted(web1)
    return [...(await checkStartsAnywhere(facts, guest)), ...(await checkHaSettings(facts, guest))]
  },
  text: {
    en: {
      title: 'High availability and HA groups',
      explanation: [
        'A cluster does not rescue a VM by itself. You have to put the VM under high availability (HA). Then, if its node fails, HA starts it on another one: a failover.',
        'An HA group says where. Each node has a priority, and HA picks the online node with the highest. When a better node returns, the VM moves back: a failback. Proxmox VE 9 calls the group a node affinity rule.',
        'A failover only works if the other node has everything that the VM uses. Somebody has left an ISO image from the local storage of pve1 in the drive of web1, a classic mistake.',
      ],
      goal: 'HA keeps web1 running, in a group of three nodes with different priorities, and web1 can start on all of them.',
      steps: [
        'Create the group: `/pve ha group create web nodes:pve1:3,pve2:2,pve3:1`',
        'Eject the ISO image: `/pve vm cdrom web1 eject`',
        'Put web1 under HA: `/pve ha add web1 group:web`',
        'Ask what would happen if pve1 failed: `/pve impact pve1`',
      ],
      hints: [
        '`/pve ha status` shows what HA manages, and `/pve ha group list` shows the priorities.',
        'The order matters: first the group, then `/pve vm cdrom web1 eject`, then `/pve ha add web1 group:web`.',
      ],
      question: 'The priorities are pve1:3, pve2:2 and pve3:1. pve1 fails. Where does web1 start?',
      answers: {
        a: {
          text: 'On pve3, because 1 comes first.',
          feedback: 'The number is a priority, not a place in a queue: the highest wins.',
        },
        b: {
          text: 'On pve2.',
          feedback:
            'It has the highest priority of the nodes that are left. In the next lesson you will measure how long that takes.',
        },
        c: {
          text: 'On pve2 and pve3 at once.',
          feedback: 'Two copies would write to one disk and ruin it. HA runs exactly one.',
        },
      },
    },
    es: {
      title: 'Alta disponibilidad y grupos de HA',
      explanation: [
        'Un clúster no rescata una VM por sí solo. Tienes que ponerla en alta disponibilidad (HA). Entonces, si su nodo falla, HA la inicia en otro: eso es un failover.',
        'Un grupo de HA indica dónde. Cada nodo tiene una prioridad, y HA elige el nodo en línea con la más alta. Cuando vuelve un nodo mejor, la VM regresa: eso es un failback. Proxmox VE 9 llama al grupo regla de afinidad de nodos.',
        'El failover solo funciona si el otro nodo tiene todo lo que usa la VM. Alguien dejó en la unidad de web1 una imagen ISO del almacenamiento local de pve1, un error clásico.',
      ],
      goal: 'que HA mantenga web1 en ejecución, en un grupo de tres nodos con prioridades distintas, y que web1 pueda iniciar en todos.',
      steps: [
        'Crea el grupo: `/pve ha grupo crear web nodes:pve1:3,pve2:2,pve3:1`',
        'Expulsa la imagen ISO: `/pve vm cdrom web1 eject`',
        'Pon web1 en HA: `/pve ha agregar web1 group:web`',
        'Pregunta qué pasaría si fallara pve1: `/pve impacto pve1`',
      ],
      hints: [
        '`/pve ha estado` muestra qué administra HA, y `/pve ha grupo listar` muestra las prioridades.',
        'El orden importa: primero el grupo, luego `/pve vm cdrom web1 eject` y después `/pve ha agregar web1 group:web`.',
      ],
      question: 'Las prioridades son pve1:3, pve2:2 y pve3:1. Falla pve1. ¿Dónde inicia web1?',
      answers: {
        a: {
          text: 'En pve3, porque el 1 va primero.',
          feedback: 'El número es una prioridad, no un turno: gana el más alto.',
        },
        b: {
          text: 'En pve2.',
          feedback: 'Tiene la prioridad más alta de los nodos que quedan. En la próxima lección medirás cuánto tarda.',
        },
        c: {
          text: 'En pve2 y pve3 a la vez.',
          feedback: 'Dos copias escribirían en un mismo disco y lo arruinarían. HA ejecuta exactamente una.',
        },
      },
    },
  },
}

async function checkStartsAnywhere({ proxmox, signal }: LessonFacts, guest: Guest): Promise<Finding[]> {
  const config = await proxmox.guestConfig(guest, { signal })
  const blockers = findStartBlockers(guest, config, await readStartFacts(proxmox, [config], signal), nodeNames)
  return blockers.map(({ values }) => fillFinding(findings.blocked, values))
}

async function checkHaSettings({ proxmox, signal }: LessonFacts, guest: Guest): Promise<Finding[]> {
  const site = await readHa(proxmox, signal)
  const resource = site.managed.find(({ sid }) => sid === sidOf(guest))
  if (!resource) return [findings.notManaged]
  if (resource.state !== 'started') return [fillFinding(findings.notStarted, { vmid: guest.vmid })]
  const group = listGroups(site, []).find(({ sids }) => sids.includes(resource.sid))
  if (!group) return [fillFinding(findings.noGroup, { vmid: guest.vmid })]
  const priorities = new Set(group.nodes.map(({ priority }) => priority))
  return priorities.size === nodeNames.length ? [] : [fillFinding(findings.noOrder, { group: group.name })]
}
