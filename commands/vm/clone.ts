import { z } from 'zod'
import { arg, formatSize } from '../../src/core/args.ts'
import { defineCommand, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { findNode } from '../../src/core/find.ts'
import { reads } from '../../src/core/needs.ts'
import { findStorage, refuseUnfitStorage } from '../../src/guests/choose-storage.ts'
import { nextVmid, refuseTakenVmid } from '../../src/guests/create-guest.ts'
import {
  type Drive,
  drivesOf,
  type GuestFacts,
  nameKey,
  readGuest,
  refuseLocked,
  refuseRunning,
} from '../../src/guests/guest.ts'
import { warnOfNamesakes } from '../../src/guests/guest-command.ts'
import type { GuestRef, StorageOnNode } from '../../src/proxmox/port.ts'
import { refusesLinks } from '../../src/storage/storage-features.ts'
import vmClone from '../../workers/vm-clone.ts'

/** Clones a template or VM. A template gets a linked clone by default, a VM always a full one. */
export default defineCommand({
  also: ['ct'],
  aliases: { es: ['clonar'] },
  role: 'operator',
  risk: 'changes',
  pools: ['source', 'pool'],
  needs: [reads.guests, reads.nodes, reads.storages],
  args: z.object({
    source: arg.guest(),
    name: arg.name(),
    node: arg.node().optional(),
    storage: arg.storage().optional(),
    full: arg.boolean().optional(),
    vmid: arg.vmid().optional(),
    pool: arg.pool().optional(),
  }),
  positionals: ['source', 'name'],
  text: {
    en: {
      summary: 'Clone a template, a VM or a container',
      args: {
        source: 'Name or VMID of the template or VM to clone',
        name: 'Name of the new VM',
        node: 'Node of the new VM. Default: the node of the source',
        storage: 'Storage of its disks, for full clones. Default: the storage of the source',
        full: 'true: full clone; false: linked clone. Default: linked if the storage allows it',
        vmid: 'VMID. Default: the next free one',
        pool: 'Pool of the new VM',
      },
      words: {
        vm: 'VM',
        container: 'container',
        linkedTitle: 'Create {what} {name} on {node} as a linked clone of {source}',
        fullTitle: 'Create {what} {name} on {node} as a full clone of {source}',
        running: 'Cloning {source} as {name} on {node}',
        source: 'Source',
        kind: 'Clone',
        linked: 'linked: ready in seconds, always needs the template',
        full: 'full: copies all data, independent of the source',
        copies: 'Data to copy',
        live: '{name} is running: the clone gets its disks as after a power loss.',
        notShared: 'Storage {storage} is not shared: HA cannot start this VM on another node.',
        clickSelect: 'Right-click {vmid} ({name}) under node {node} in the tree on the left, then "Clone"',
        clickTarget: 'Target node {node}, name {name}',
        clickLinked: 'Mode: Linked Clone',
        clickFull: 'Mode: Full Clone; target storage: {storage}',
        sameStorage: 'same as source',
        clickClone: 'Click "Clone"',
      },
      refusals: {
        'not-a-template': {
          says: '{source} is not a template, and only templates have linked clones.',
          hint: 'vm clone {source} name:{new} full:true',
        },
        'no-links': {
          says: 'Storage {storage} ({type}) does not support linked clones.',
          hint: 'vm clone {source} name:{new} full:true',
        },
        'linked-stays': {
          says: 'A linked clone uses the storage of its template. Only full clones can use another one.',
          hint: 'vm clone {source} name:{new} storage:{storage} full:true',
        },
        'source-is-local': {
          says: '{source} has disks on {storage}, which exists only on {from}, so the clone must be on {from} too.',
          hint: 'vm clone {source} name:{new}',
        },
        'not-on-target': {
          says: 'Node {node} cannot reach storage {storage}.',
          hint: 'storage list node:{node}',
        },
      },
    },
    es: {
      summary: 'Clonar una plantilla, una VM o un contenedor',
      args: {
        source: 'Nombre o VMID de la plantilla o VM que se clona',
        name: 'Nombre de la VM nueva',
        node: 'Nodo de la VM nueva. Por defecto: el nodo del origen',
        storage: 'Almacenamiento de sus discos, para clones completos. Por defecto: el del origen',
        full: 'true: clon completo; false: enlazado. Por defecto: enlazado si el almacenamiento lo permite',
        vmid: 'VMID. Por defecto: el siguiente libre',
        pool: 'Pool de la VM nueva',
      },
      words: {
        vm: 'la VM',
        container: 'el contenedor',
        linkedTitle: 'Crear {what} {name} en {node} como clon enlazado de {source}',
        fullTitle: 'Crear {what} {name} en {node} como clon completo de {source}',
        running: 'Clonando {source} como {name} en {node}',
        source: 'Origen',
        kind: 'Clon',
        linked: 'enlazado: listo en segundos, siempre necesita la plantilla',
        full: 'completo: copia todos los datos, independiente del origen',
        copies: 'Datos por copiar',
        live: '{name} está en ejecución: el clon recibe sus discos como tras un corte de energía.',
        notShared: 'El almacenamiento {storage} no es compartido: HA no puede iniciar esta VM en otro nodo.',
        clickSelect: 'Clic derecho en {vmid} ({name}) bajo el nodo {node} en el árbol de la izquierda, luego «Clone»',
        clickTarget: 'Target node {node}, nombre {name}',
        clickLinked: 'Mode: Linked Clone',
        clickFull: 'Mode: Full Clone; target storage: {storage}',
        sameStorage: 'el mismo del origen',
        clickClone: 'Clic en «Clone»',
      },
      refusals: {
        'not-a-template': {
          says: '{source} no es una plantilla, y solo las plantillas tienen clones enlazados.',
          hint: 'vm clone {source} name:{new} full:true',
        },
        'no-links': {
          says: 'El almacenamiento {storage} ({type}) no admite clones enlazados.',
          hint: 'vm clone {source} name:{new} full:true',
        },
        'linked-stays': {
          says: 'Un clon enlazado usa el almacenamiento de su plantilla. Solo un clon completo puede usar otro.',
          hint: 'vm clone {source} name:{new} storage:{storage} full:true',
        },
        'source-is-local': {
          says: '{source} tiene discos en {storage}, que solo existe en {from}; el clon también tiene que estar en {from}.',
          hint: 'vm clone {source} name:{new}',
        },
        'not-on-target': {
          says: 'El nodo {node} no llega al almacenamiento {storage}.',
          hint: 'storage list node:{node}',
        },
      },
    },
  },
  examples: [
    { say: 'vm clone debian-12-template name:web5', plans: 'vm-clone' },
    { say: 'vm clone debian-12-template web6 full:true storage:Storage', plans: 'vm-clone' },
    { say: 'vm clone web1 name:web7', plans: 'vm-clone' },
    { say: 'vm clone web1 name:web7 full:false', refuses: 'not-a-template' },
    { say: 'vm clone debian-12-template name:web8 node:pve2', refuses: 'source-is-local' },
    { say: 'vm clone debian-12-template', asks: true },
  ],
  async plan({ args, proxmox, cluster, say, services, asker, signal }) {
    const words = services.words[asker.language]
    const { labels } = words
    const facts = await readGuest(proxmox, args.source, cluster, signal)
    const { guest, state, config, nodes, storages, called } = facts
    if (guest.kind === 'lxc') refuseRunning(facts)
    refuseLocked(facts)
    const disks = drivesOf(config).filter(({ cdrom, storage }) => !cdrom && storage !== undefined)
    const here = storages.filter(({ node }) => node === guest.node)
    const full = isFullClone(facts, disks, here, args)
    const target = args.node === undefined ? guest.node : findNode(nodes, args.node, cluster).name
    if (target !== guest.node) refuseLocalDisks(disks, here, { source: called, from: guest.node, new: args.name })
    const storage = full
      ? chooseStorage(storages, target, disks, args.storage, guest.kind)
      : storages.find((one) => one.storage === disks[0]?.storage && one.node === target)
    await refuseTakenVmid(proxmox, args.vmid, signal)
    const payload = {
      source: guest.vmid,
      kind: guest.kind,
      name: args.name,
      node: target,
      full,
      storage: args.storage && storage?.storage,
      vmid: args.vmid,
      pool: args.pool,
    }
    const namesakes = warnOfNamesakes(facts.guests, args.name, words)
    const title = {
      what: say(guest.kind === 'qemu' ? 'vm' : 'container'),
      source: guest.name,
      name: args.name,
      node: target,
    }
    const isLocal = storage !== undefined && !storage.shared
    return run(vmClone.job(payload), {
      title: say(full ? 'fullTitle' : 'linkedTitle', title),
      running: say('running', title),
      node: guest.node,
      shows: [
        ...(args.vmid === undefined ? [] : [{ name: 'VMID', value: String(args.vmid) }]),
        { name: say('source'), value: `${guest.name} (${guest.vmid})` },
        { name: labels.node, value: target },
        { name: say('kind'), value: say(full ? 'full' : 'linked') },
        ...(storage === undefined ? [] : [{ name: labels.storage, value: storage.storage }]),
        ...(full ? [{ name: say('copies'), value: formatSize(sizeOf(disks)) }] : []),
        ...(args.pool === undefined ? [] : [{ name: 'Pool', value: args.pool }]),
      ],
      ...(namesakes.length > 0 ? { risk: 'endangers' } : {}),
      warnings: [
        ...namesakes,
        ...(state.status === 'running' ? [say('live', { name: guest.name })] : []),
        ...(isLocal ? [say('notShared', { storage: storage.storage })] : []),
      ],
      explain: {
        shell: [
          [
            `${facts.tool} clone ${guest.vmid} ${args.vmid ?? nextVmid} --${nameKey(guest.kind)} ${args.name}`,
            `--full ${full ? 1 : 0}`,
            ...(payload.storage === undefined ? [] : [`--storage ${payload.storage}`]),
            ...(target === guest.node ? [] : [`--target ${target}`]),
            ...(args.pool === undefined ? [] : [`--pool ${args.pool}`]),
            `  # ${guest.node}`,
          ].join(' '),
        ],
        clicks: [
          say('clickSelect', { vmid: guest.vmid, name: guest.name, node: guest.node }),
          say('clickTarget', { node: target, name: args.name }),
          full ? say('clickFull', { storage: payload.storage ?? say('sameStorage') }) : say('clickLinked'),
          say('clickClone'),
        ],
      },
    })
  },
})

interface CloneArgs {
  name: string
  full?: boolean | undefined
  storage?: string | undefined
}

/** Whether to make a full clone. @throws Refused if a linked clone was asked for, or is the default, and is not possible */
function isFullClone({ guest, called }: GuestFacts, disks: Drive[], here: StorageOnNode[], args: CloneArgs): boolean {
  const values = { source: called, new: args.name }
  if (args.full === true) return true
  if (!guest.template) {
    if (args.full === false) throw new Refused('not-a-template', values)
    return true
  }
  if (args.storage !== undefined) throw new Refused('linked-stays', { ...values, storage: args.storage })
  const whole = here.find(({ storage, type }) => refusesLinks(type) && disks.some((disk) => disk.storage === storage))
  if (whole) throw new Refused('no-links', { ...values, storage: whole.storage, type: whole.type })
  return false
}

/** Proxmox clones to another node only if that node can reach all disks of the source. */
function refuseLocalDisks(
  disks: Drive[],
  here: StorageOnNode[],
  values: { source: string; from: string; new: string },
) {
  const local = here.find(({ storage, shared }) => !shared && disks.some((disk) => disk.storage === storage))
  if (local) throw new Refused('source-is-local', { ...values, storage: local.storage })
}

/** The storage for the disks of a full clone: the given one, else that of the first disk. */
function chooseStorage(
  storages: StorageOnNode[],
  node: string,
  disks: Drive[],
  given: string | undefined,
  kind: GuestRef['kind'],
): StorageOnNode | undefined {
  const wanted = given ?? disks[0]?.storage
  if (wanted === undefined) return undefined
  const chosen = findStorage(storages, node, wanted)
  if (!chosen) throw new Refused('not-on-target', { storage: wanted, node })
  const copied = disks.filter(({ storage }) => given !== undefined || storage === wanted)
  refuseUnfitStorage(chosen, sizeOf(copied), kind)
  return chosen
}

const sizeOf = (disks: Drive[]) => disks.reduce((sum, { bytes }) => sum + (bytes ?? 0), 0)
