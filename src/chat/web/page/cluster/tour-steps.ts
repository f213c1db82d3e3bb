/**
 * Defines the steps of the guided tour of the lab (a simulated cluster), with texts and commands in both languages. The
 * tour creates VMs, puts one under HA and tests failover.
 *
 * It makes pve3 fail rather than pve1, where the clone of the template runs. HA doesn't manage that clone, so a drill
 * on pve1 would be rejected until someone accepts its downtime.
 *
 * Users may also run their own commands, such as those in the README. So a step can detect that its goal has already
 * been reached, or switch to another command that suits the lab's current state.
 */
import type { Language } from '../../../../core/language.ts'
import type { Message } from '../../../../core/message.ts'
import type { Lab } from '../wire.ts'

export const testedNode = 'pve3'

/** A step of the tour. `button` is the command that it sends, or the button's label for a `power-cut` step. */
export interface TourStep extends Record<Language, { text: string; button: string }> {
  kind: 'job' | 'power-cut' | 'acknowledge'
  /** Returns whether the lab already has the result of this step. */
  isReached?(lab: Lab): boolean
  /** Returns a replacement step if this step's command would be rejected in the lab's current state. */
  adapt?(lab: Lab, cards: readonly Message[]): TourStep | undefined
  /** Returns whether HA has yet to move web1 to the tested node. */
  awaitsMove?(lab: Lab): boolean
}

const findGuest = ({ guests }: Lab, name: string): Lab['guests'][number] | undefined =>
  guests.find((guest) => guest.name === name)

const hasGuest =
  (name: string) =>
  (lab: Lab): boolean =>
    findGuest(lab, name) !== undefined

const hasVote =
  (name: string) =>
  ({ nodes }: Lab): boolean =>
    nodes.some((node) => node.name === name && node.votes > 0)

/**
 * Returns whether a card shows that the HA group `web` exists. We can't ask the simulated cluster, because a group
 * without guests is only stored in Quorum.
 */
const showsWebGroupExists = ({ state, request, error }: Message): boolean =>
  error?.code === 'ha-group-exists'
    ? error.says.split(/[^\w-]+/).includes('web')
    : state === 'ok' && /^ha (?:group|grupo) (?:create|crear) (?:\w+:)?web /.test(request?.line ?? '')

/** Returns whether HA manages web1 but hasn't finished moving it to the tested node. */
function awaitsMove(lab: Lab): boolean {
  const { node, ha } = findGuest(lab, 'web1') ?? {}
  return ha !== undefined && (node !== testedNode || ha === 'migrate' || ha === 'relocate')
}

const buildCluster: TourStep[] = [
  {
    kind: 'job',
    isReached: hasVote('pve1'),
    en: { text: 'Create a cluster on pve1, the first of three hosts.', button: '/pve cluster create office' },
    es: { text: 'Crea un clúster en pve1, el primero de tres equipos.', button: '/pve cluster crear oficina' },
  },
  {
    kind: 'job',
    isReached: hasVote('pve2'),
    en: { text: 'Join the second host.', button: '/pve cluster join pve2' },
    es: { text: 'Une el segundo equipo.', button: '/pve cluster unir pve2' },
  },
  {
    kind: 'job',
    isReached: hasVote('pve3'),
    en: { text: 'Join the third host, so that the cluster can lose one.', button: '/pve cluster join pve3' },
    es: { text: 'Une el tercer equipo, para que el clúster pueda perder uno.', button: '/pve cluster unir pve3' },
  },
  {
    kind: 'job',
    isReached: ({ storages }) => storages.some(({ type }) => type === 'nfs'),
    en: {
      text: 'Add the NAS, so that every node can reach the disks of the VMs.',
      button: '/pve storage add nas type:nfs server:172.16.1.20 export:/volume1/NASAccess content:images,iso',
    },
    es: {
      text: 'Agrega el NAS, para que todos los nodos tengan acceso a los discos de las VM.',
      button:
        '/pve almacenamiento agregar nas tipo:nfs servidor:172.16.1.20 exportación:/volume1/NASAccess contenido:imágenes,iso',
    },
  },
]

const createFromIso: TourStep = {
  kind: 'job',
  isReached: hasGuest('web1'),
  en: {
    text: 'Create a VM from an ISO image.',
    button: `/pve vm create web1 node:${testedNode} iso:debian-12.iso start:true`,
  },
  es: {
    text: 'Crea una VM desde una imagen ISO.',
    button: `/pve vm crear web1 nodo:${testedNode} iso:debian-12.iso iniciar:sí`,
  },
}

/** Builds the template from an ISO. A cloud image needs no installation, but Proxmox VE 7 labs can't import one. */
const makeTemplate: TourStep[] = [
  {
    kind: 'job',
    isReached: hasGuest('debian-12-template'),
    en: {
      text: 'A new cluster has no template. Create a VM for one. On real servers, you would then install its system.',
      button: '/pve vm create debian-12-template node:pve1 iso:debian-12.iso',
    },
    es: {
      text: 'Un clúster nuevo no tiene plantillas. Crea una VM para hacer una. En servidores reales, luego instalarías su sistema.',
      button: '/pve vm crear debian-12-template nodo:pve1 iso:debian-12.iso',
    },
  },
  {
    kind: 'job',
    isReached: (lab) => findGuest(lab, 'debian-12-template')?.template === true,
    en: { text: 'Convert that VM to a template.', button: '/pve vm template debian-12-template' },
    es: { text: 'Convierte esa VM en una plantilla.', button: '/pve vm plantilla debian-12-template' },
  },
]

const createFromTemplate: TourStep = {
  kind: 'job',
  isReached: hasGuest('web2'),
  en: {
    text: 'Create a VM from the template. It needs no installation.',
    button: '/pve vm create web2 node:pve1 template:debian-12-template',
  },
  es: {
    text: 'Crea una VM desde la plantilla. No necesita instalación.',
    button: '/pve vm crear web2 nodo:pve1 plantilla:debian-12-template',
  },
}

const changeGroup: TourStep = {
  kind: 'job',
  en: {
    text: `Make your HA group web prefer ${testedNode}, and then pve2.`,
    button: `/pve ha group set web nodes:${testedNode}:2,pve2:1`,
  },
  es: {
    text: `Haz que tu grupo de HA web prefiera ${testedNode} y luego pve2.`,
    button: `/pve ha grupo ajustar web nodos:${testedNode}:2,pve2:1`,
  },
}

const joinGroup: TourStep = {
  kind: 'job',
  en: { text: 'HA already manages web1. Add it to the group.', button: '/pve ha set web1 group:web' },
  es: { text: 'HA ya administra web1. Agrégala al grupo.', button: '/pve ha ajustar web1 grupo:web' },
}

const runDrill: TourStep = {
  kind: 'job',
  awaitsMove,
  adapt: acceptDowntime,
  en: {
    text: `Test it with a drill. Quorum shuts ${testedNode} down, measures the downtime of web1 and starts the node again.`,
    button: `/pve drill run ${testedNode}`,
  },
  es: {
    text: `Pruébalo con un simulacro. Quorum apaga ${testedNode}, mide la caída de web1 y vuelve a encender el nodo.`,
    button: `/pve simulacro ejecutar ${testedNode}`,
  },
}

/** Adds `accept:` to the drill command if the tested node has guests that aren't stopped and that HA doesn't manage. */
function acceptDowntime({ guests }: Lab): TourStep | undefined {
  const withoutHa = guests.filter(({ node, status, ha }) => node === testedNode && status !== 'stopped' && !ha)
  if (withoutHa.length === 0) return undefined

  const names = withoutHa.map(({ name }) => name).join()
  const { en, es } = runDrill
  return {
    kind: 'job',
    en: { ...en, button: `${en.button} accept:${names}` },
    es: { ...es, button: `${es.button} aceptar:${names}` },
  }
}

const testFailover: TourStep[] = [
  {
    kind: 'job',
    adapt: (_lab, cards) => (cards.some(showsWebGroupExists) ? changeGroup : undefined),
    en: {
      text: `Create a high availability (HA) group that prefers ${testedNode}, and then pve2.`,
      button: `/pve ha group create web nodes:${testedNode}:2,pve2:1`,
    },
    es: {
      text: `Crea un grupo de alta disponibilidad (HA) que prefiera ${testedNode} y luego pve2.`,
      button: `/pve ha grupo crear web nodos:${testedNode}:2,pve2:1`,
    },
  },
  {
    kind: 'job',
    adapt: (lab) => (findGuest(lab, 'web1')?.ha ? joinGroup : undefined),
    en: {
      text: 'Add web1 to the group. HA will restart it on another node if its own fails.',
      button: '/pve ha add web1 group:web',
    },
    es: {
      text: 'Agrega web1 al grupo. HA la reiniciará en otro nodo si el suyo falla.',
      button: '/pve ha agregar web1 grupo:web',
    },
  },
  runDrill,
  {
    kind: 'power-cut',
    en: {
      text: 'Now cause a failure that Quorum does not expect. This is a switch of the lab, so it has no command.',
      button: `Cut the power of ${testedNode}`,
    },
    es: {
      text: 'Ahora provoca una falla que Quorum no espera. Es un interruptor del laboratorio, así que no tiene comando.',
      button: `Cortar la energía de ${testedNode}`,
    },
  },
  {
    kind: 'acknowledge',
    en: {
      text: 'Quorum opened an incident. Acknowledge it, here or on its card, to stop the alerts.',
      button: '/pve incident ack',
    },
    es: {
      text: 'Quorum abrió un incidente. Reconócelo, aquí o en su tarjeta, para detener las alertas.',
      button: '/pve incidente reconocer',
    },
  },
]

/** The steps for each scenario. The other scenarios have their own guests or use a blueprint, so they have no tour. */
export const stepsByScenario: Partial<Record<string, TourStep[]>> = {
  cluster: [createFromIso, createFromTemplate, ...testFailover],
  empty: [...buildCluster, createFromIso, ...makeTemplate, createFromTemplate, ...testFailover],
}
