/**
 * The `capacity` command, which shows how full the cluster is and whether new VMs would fit, both now and if the
 * largest node failed.
 *
 * Without arguments, it shows an overview. With a size, as in `capacity memory:8G count:3`, it says whether those VMs
 * fit. Users whose role is limited to pools can only use the second form, because the overview reveals the whole
 * cluster.
 */
import { z } from 'zod'
import { presetDefaults } from '../src/cluster/guests/create/presets.ts'
import { type CapacityFacts, readCapacityFacts } from '../src/cluster/ha/capacity/facts.ts'
import { fitCard } from '../src/cluster/ha/capacity/fit-card.ts'
import type { WantedGuests } from '../src/cluster/ha/capacity/new-guests.ts'
import { overviewCard } from '../src/cluster/ha/capacity/overview-card.ts'
import { capacityTexts } from '../src/cluster/ha/capacity/texts.ts'
import { readSpareNodes } from '../src/cluster/hosts/spare-nodes.ts'
import { findStorage } from '../src/cluster/storage/find-storage.ts'
import { answer, defineCommand } from '../src/core/command.ts'
import { UserError, type UserErrorFactory } from '../src/core/errors.ts'
import { readPermissions } from '../src/core/permissions.ts'
import { arg, formatSize, GiB, MiB } from '../src/core/values/args.ts'
import { examples, text } from './capacity.text.ts'

const Args = z.object({
  // A number without a unit is in MiB.
  memory: arg.size({ bare: 'M' }).optional(),
  cores: arg.integer({ min: 1, max: 512 }).optional(),
  disk: arg.disk().optional(),
  count: arg.integer({ min: 1, max: 1000 }).optional(),
})

const minMemoryBytes = 16 * MiB
/** The most memory that we accept for one VM. Anything larger is probably a typo, such as `16384G` for `16384M`. */
const maxMemoryBytes = 8192 * GiB

/** The arguments to extract from a question such as "is there room for 3 VMs of 8G", where the size means memory. */
const sizeAndCount = 'memory:{size} count:{number}'

type CommandError = UserErrorFactory<typeof text.en.errors>

export default defineCommand({
  aliases: { es: ['capacidad'] },
  role: 'viewer',
  risk: 'reads',
  pools: 'shown',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: Args,
  positionals: ['memory'],
  text,
  phrases: {
    en: [
      '(how full is the cluster|cluster capacity|headroom|are we overcommitted|capacity planning)',
      'how much (room|capacity|memory) is left in the cluster',
      ['(do we have room for|can we fit|is there capacity for) (a vm|another vm|more vms)', sizeAndCount],
      ['(will|would) (a|another) vm fit', sizeAndCount],
      ['enough (memory|room|resources|cores) for (a vm|another vm|more vms)', sizeAndCount],
      ['how many (|more) vms (fit|can we fit)', 'memory:{size}'],
      ['enough (memory|room|resources) for {size}', 'memory:{size}'],
      '(do we have|is there) enough (memory|capacity)',
      'how much (memory|cpu) is left',
      ['is there room for {size} more', 'memory:{size}'],
      'do we need (|to buy) another node',
    ],
    es: [
      '(qué tan lleno está el clúster|capacidad del clúster)',
      ['(cabe|entra|hay espacio para|hay lugar para) (una|otra) vm', sizeAndCount],
      'cuánta (memoria|cpu) queda',
      'alcanza (la memoria|el clúster) si se cae un nodo',
      ['puedo meter (una|otra) vm', sizeAndCount],
      ['caben más vms', sizeAndCount],
      ['alcanza (la memoria|el espacio|) para (una vm|otra vm|más vms)', sizeAndCount],
      ['cuántas vms (|más) caben', 'memory:{size}'],
    ],
  },
  examples,
  async plan({ args, proxmox, cluster, strings, services, caller, signal, userError }) {
    const asksAboutNewGuests = Object.values(args).some((value) => value !== undefined)
    if (!asksAboutNewGuests && caller.pools) throw userError('needs-size')
    validateMemorySize(args.memory, userError)

    const drainedNodes = (await services.drains.list(cluster)).map(({ node }) => node)
    // `spares` are the nodes that are allowed to be off at the moment.
    const [capacityFacts, spares] = await Promise.all([
      readCapacityFacts(proxmox, drainedNodes, signal),
      readSpareNodes({ proxmox, services, cluster, signal }),
    ])
    const facts = { ...capacityFacts, spares }
    if (asksAboutNewGuests) return answer(fitCard(facts, resolveGuestSize(args, facts, cluster), caller))

    const context = { strings, texts: capacityTexts[caller.language] }
    return answer(overviewCard(facts, cluster, context))
  },
})

function validateMemorySize(bytes: number | undefined, userError: CommandError): void {
  if (bytes === undefined) return
  if (bytes < minMemoryBytes) throw new UserError('too-little-memory')
  if (bytes > maxMemoryBytes) {
    throw userError('too-much-memory', { given: formatSize(bytes), most: formatSize(maxMemoryBytes) })
  }
}

/**
 * Builds the size of the requested VMs, using the same defaults and rounding as `vm create`.
 * @throws UserError if the storage in `disk` can't be found (see `findStorage`)
 */
function resolveGuestSize(
  args: z.output<typeof Args>,
  { storageConfigs }: CapacityFacts,
  cluster: string,
): WantedGuests {
  const defaults = presetDefaults.linux
  const { memory = defaults.memoryMiB * MiB, cores = defaults.cores, disk, count = 1 } = args

  return {
    count,
    cores,
    memoryBytes: Math.floor(memory / MiB) * MiB,
    diskBytes: (disk ? Math.ceil(disk.bytes / GiB) : defaults.diskGiB) * GiB,
    // The sizes that the user typed, as opposed to the defaults.
    given: (['memory', 'cores', 'disk'] as const).filter((size) => args[size] !== undefined),
    storage: disk?.storage && findStorage(storageConfigs, disk.storage, cluster).storage,
  }
}
