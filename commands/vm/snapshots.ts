/**
 * The `vm snapshots` command, which lists one guest's snapshots, newest first. Without a guest, it lists the snapshots
 * of all guests with their age, oldest first.
 */
import { z } from 'zod'
import { parseExpiry, withExpiry } from '../../src/cluster/guests/expiry/expiry.ts'
import { guestTitle, readGuest } from '../../src/cluster/guests/guest.ts'
import { guestButton } from '../../src/cluster/guests/guest-job.ts'
import { type AllSnapshots, readAllSnapshots } from '../../src/cluster/guests/snapshots/all-snapshots.ts'
import { joinFirstNames } from '../../src/core/cards/name-list.ts'
import { type Answer, answer, defineCommand, type PlanContext } from '../../src/core/command.ts'
import { readResources } from '../../src/core/guests/find.ts'
import { describeReason } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { redact } from '../../src/core/redact.ts'
import { tableOf } from '../../src/core/table.ts'
import { formatDuration, timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { examples, phrases, text } from './snapshots.text.ts'

const maxRows = 500
const maxNamedGuests = 5

const args = z.object({ guest: arg.guest().optional(), older: arg.lifetime().optional() })

type Context = PlanContext<z.output<typeof args>, typeof text.en>

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  // A user whose role is limited to resource pools only sees the guests in those pools.
  pools: 'shown',
  permissions: [readPermissions.guests, readPermissions.nodes],
  args,
  positionals: ['guest'],
  mainArguments: ['guest', 'older'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { guest } = context.args
    return answer(guest === undefined ? await listForAllGuests(context) : await listForGuest(context, guest))
  },
})

async function listForGuest(context: Context, typedGuest: string): Promise<Answer> {
  const { args, proxmox, cluster, translate, strings, signal } = context

  const { guest } = await readGuest(proxmox, typedGuest, cluster, signal)
  let snapshots = (await proxmox.snapshots(guest, { signal })).toReversed()
  if (args.older !== undefined) {
    const latestSeconds = (await readNowSeconds(context)) - args.older
    snapshots = snapshots.filter(({ takenAt }) => takenAt < latestSeconds)
  }

  const title = withAgeLimit(translate('title', { guest: guestTitle(guest), count: snapshots.length }), context)
  const [newest] = snapshots
  if (!newest) return { title, actions: [guestButton('vm snapshot', guest.vmid, strings)] }

  return {
    title,
    text: translate('next', { vmid: guest.vmid, name: newest.name }),
    table: {
      columns: [
        strings.labels.name,
        translate('taken'),
        strings.labels.memory,
        strings.guests.expires,
        translate('description'),
      ],
      rows: snapshots.map(({ name, takenAt, hasMemory, description }) => [
        name,
        formatTime(takenAt, context),
        hasMemory ? strings.common.yes : strings.common.no,
        formatTime(parseExpiry(description), context),
        // Remove Quorum's expiry line from the description, since the expiry has its own column.
        redact(withExpiry(description, undefined).slice(0, 255)),
      ]),
    },
  }
}

async function listForAllGuests(context: Context): Promise<Answer> {
  const { args, proxmox, cluster, translate, strings, path, signal } = context

  const { guests: allGuests, nodes } = await readResources(proxmox, signal)
  const isForContainers = path.startsWith('ct')
  // `ct snapshots` only covers containers, while `vm snapshots` covers both kinds.
  const guests = allGuests.filter(({ kind, template }) => !template && (kind === 'lxc' || !isForContainers))
  const allSnapshots = await readAllSnapshots(proxmox, { guests, nodes }, signal)

  const nowSeconds = await readNowSeconds(context)
  const listed = allSnapshots.snapshots.filter(
    ({ snapshot }) => args.older === undefined || nowSeconds - snapshot.takenAt > args.older,
  )

  const heading = translate(isForContainers ? 'containersTitle' : 'allTitle', { cluster, count: listed.length })
  const card: Answer = { title: withAgeLimit(heading, context) }
  const unknownCount = allSnapshots.unread.length + allSnapshots.skippedCount
  if (unknownCount > 0) {
    card.title = translate('incomplete', { title: card.title, count: unknownCount })
    card.state = 'warning'
  }

  const notes = describeUnreadGuests(allSnapshots, context)
  if (listed.length > maxRows) notes.push(translate('more', { count: maxRows }))
  if (notes.length > 0) card.text = notes.join('\n')
  if (listed.length === 0) return card

  const { labels, guests: texts } = strings
  const columns = [translate('guest'), labels.name, translate('age'), 'VMID', translate('taken'), texts.expires]
  const rows = listed
    .slice(0, maxRows)
    .map(({ guest, snapshot: { name, takenAt, description } }) => [
      guest.name,
      name,
      takenAt ? formatDuration(nowSeconds - takenAt) : strings.common.unknown,
      String(guest.vmid),
      formatTime(takenAt, context),
      formatTime(parseExpiry(description), context),
    ])
  card.table = tableOf(columns, rows)
  return card
}

/** Explains why some guests' snapshots couldn't be read, with one sentence per reason. */
function describeUnreadGuests({ unread, skippedCount }: AllSnapshots, { translate, caller }: Context): string[] {
  const reasons = unread.map(({ reason }) => describeReason(reason, caller.language))
  const sentences = [...new Set(reasons)].map((reason) => {
    const names = unread.filter((_, index) => reasons[index] === reason).map(({ guest }) => guest.name)
    return translate('unread', { guests: joinFirstNames(names, caller.language, maxNamedGuests), reason })
  })

  if (skippedCount > 0) sentences.push(translate('skipped', { count: skippedCount }))
  return sentences
}

/**
 * Returns the current time on the cluster's clock. Snapshot times come from the nodes, so ages must be measured with
 * their clock rather than ours.
 */
function readNowSeconds({ proxmox, signal }: Context): Promise<number> {
  return proxmox.nodeTime('localhost', { signal })
}

function withAgeLimit(title: string, { args, translate }: Context): string {
  return args.older === undefined ? title : translate('older', { title, age: formatDuration(args.older) })
}

function formatTime(seconds: number | undefined, { caller }: Context): string {
  return seconds ? timestampMarkup(seconds * 1000, caller) : ''
}
