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
import { examples, phrases, text } from './capacity.text.ts'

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

type CommandError = UserErrorFactory<typeof text.en.errors>

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  pools: 'shown',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: Args,
  positionals: ['memory'],
  text,
  phrases,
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
