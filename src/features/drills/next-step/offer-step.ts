/**
 * Puts the site's next step (find-step.ts) on a card as its main button: on the results of the main job, on `help`, and
 * on a refusal that a missing step has caused. So a newcomer builds a cluster by pressing the newest card's button.
 *
 * The button is only advice. If the cluster cannot be read in time, the card goes without it.
 */
import type { Answer, Caller, CommonPlanContext } from '../../../core/command.ts'
import { UserError } from '../../../core/errors.ts'
import { readButtonTimestamp } from '../../../core/guests/guest-identity.ts'
import { type Action, formButton, isProposal, proposalButton } from '../../../core/message.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { Order } from '../../../core/order.ts'
import { isRoleAtLeast, roleToRequest } from '../../../core/roles.ts'
import type { DispatchServices, NextSteps } from '../../../orders/events.ts'
import { getPlanReader, readingOnce } from '../../../orders/read-once.ts'
import { readOrder } from '../../../orders/read-order.ts'
import { requesterRights } from '../../../orders/rights.ts'
import { listMissingArguments } from '../../../syntax/parse.ts'
import { writeLine } from '../../../syntax/write-line.ts'
import { type Focus, findNextStep } from './find-step.ts'
import { type NextCommand, type Requirement, requirements } from './steps.ts'

/** The commands whose results lead on. After a drill there is either nothing left, or a report to read first. */
const leadingCommands = new Set([
  'cluster create',
  'cluster join',
  'storage add',
  'storage update',
  'storage download',
  'ceph setup',
  'vm create',
  'vm clone',
  'vm disk move',
  'vm cdrom',
  'ha add',
  'ha set',
  'ha group create',
  'ha group set',
])

/** The last requirement whose lack can cause each refusal. A later step would not help with it. */
const requirementsByRefusal: Readonly<Record<string, Requirement>> = {
  'no-own-cluster': 'cluster',
  'only-node': 'votes',
  'no-images-storage': 'storage',
  'no-such-iso': 'image',
  'ha-local-disk': 'ha',
  'ha-cdrom': 'ha',
  'ha-not-under': 'ha',
  'ha-not-managed': 'ha',
  'ha-no-guests': 'ha',
  'checks-failed': 'drill',
}

interface Context extends Pick<CommonPlanContext, 'proxmox' | 'cluster' | 'services'> {
  caller: Pick<Caller, 'role' | 'pools' | 'language'>
}

interface Occasion {
  focus?: Focus
  /** The card of the job that is ending, which is still listed as unfinished. */
  ownCard?: string
  fits?(step: NextCommand): boolean
}

export const nextSteps: NextSteps = {
  async addToResult(card, order, services) {
    const hasSucceeded = card.state === 'ok' || card.state === 'warning'
    if (!hasSucceeded || !leadingCommands.has(order.path)) return card

    const offer = async (): Promise<typeof card> => {
      if (await hasTypedAhead(order, services)) return card

      const { guest, name } = order.values
      // A warning with a proposal offers a repair, which comes before any drill.
      const offersRepair = card.state === 'warning' && card.actions?.some(({ id }) => isProposal(id)) === true
      const fits = (step: NextCommand): boolean => step.supplies !== 'drill' || !offersRepair
      return offerAfter(order, card, { focus: { guest: guest ?? name }, ownCard: order.card, fits }, services)
    }
    return bestEffort(offer(), 'only a button is lost', card)
  },

  async addToRefusal(answer, { typed, locale, error }, services) {
    if (!(error instanceof UserError)) return answer

    const { textCode, guest, node } = error.values
    const needed = requirementsByRefusal[String(textCode)] ?? requirementsByRefusal[error.code]
    if (needed === undefined) return answer

    const focus = { guest: guest?.toString(), node: node?.toString() }
    const fits = (step: NextCommand): boolean => isRemedy(step, needed, focus)
    const offer = async (): Promise<typeof answer> => {
      const order = await readOrder(typed, locale, services)
      const message = await offerAfter(order, answer.message, { focus, fits }, services)
      if (message === answer.message) return answer

      const seenAtSeconds = await readButtonTimestamp(message, () => services.clusters.get(order.cluster))
      return { message, cluster: order.cluster, seenAtSeconds }
    }
    return bestEffort(offer(), 'only a button is lost', answer)
  },
}

/** Returns the same card if there is no step, if its reader may not take it, or if a job is taking it already. */
export async function withNextStep<Card extends Answer>(
  card: Card,
  context: Context,
  { focus = {}, ownCard, fits = () => true }: Occasion = {},
): Promise<Card> {
  const { proxmox, cluster, services, caller } = context
  // A student follows a lesson, and in the exam the button would give the answer away.
  if (services.student || caller.pools || !isRoleAtLeast(caller.role, 'operator')) return card

  const step = await proxmox.pace.tryWithin('routine', (signal) => findNextStep({ ...context, signal }, focus))
  if (typeof step !== 'object' || !fits(step)) return card
  if (!isRoleAtLeast(caller.role, roleToRequest(services.catalogue.commandAt(step.path)))) return card

  const jobs = await services.work.listUnfinished(cluster, (job) => job.path === step.path && job.card !== ownCard)
  if (jobs.length > 0) return card

  return { ...withMainButton(card, createButton(step, context)), nextStep: step.path }
}

async function offerAfter<Card extends Answer>(
  order: Order,
  card: Card,
  occasion: Occasion,
  services: DispatchServices,
): Promise<Card> {
  const { cluster, language } = order
  const caller = { ...(await requesterRights(order, services)), language }
  const context = { cluster, caller, services: { ...services, ...services.entriesOf?.(cluster) } }

  return readingOnce(services, (shared) =>
    withNextStep(card, { ...context, proxmox: getPlanReader(shared, cluster) }, occasion),
  )
}

/** Only a person's last result leads on. So a hundred pasted lines do not read the site a hundred times. */
async function hasTypedAhead(order: Order, { work, pendingOrders }: DispatchServices): Promise<boolean> {
  const [jobs, pending] = await Promise.all([work.listOrders(order.cluster), pendingOrders.listOf(order.requester)])

  const ownJobs = jobs.filter(({ requester, path }) => requester === order.requester && leadingCommands.has(path))
  const queuedAt = ownJobs.find(({ card }) => card === order.card)?.createdAt ?? Number.POSITIVE_INFINITY
  const waiting = pending.filter(({ kind }) => kind === 'wait').map((wait) => wait.order)
  return (
    ownJobs.some(({ createdAt }) => createdAt > queuedAt) ||
    waiting.some(({ card, path }) => card !== order.card && (leadingCommands.has(path) || path === 'drill run'))
  )
}

function isRemedy({ supplies, values = {} }: NextCommand, needed: Requirement, refused: Focus): boolean {
  const comesLater = requirements.indexOf(supplies) > requirements.indexOf(needed)
  const isAboutOtherGuest = values.guest !== undefined && refused.guest !== undefined && values.guest !== refused.guest
  const repeatsRefusedDrill = supplies === 'drill' && values.node === refused.node
  return !comesLater && !isAboutOtherGuest && !repeatsRefusedDrill
}

function createButton({ path, values = {}, label }: NextCommand, { services, caller }: Context): Action {
  const entry = services.catalogue.get(path)!
  const button = listMissingArguments({ values }, entry.command).length > 0 ? formButton : proposalButton
  return { ...button(writeLine(entry, values), label[caller.language]), style: 'primary' }
}

/** If the card has a button for the same line, that keeps its ID, by which programs press it. */
function withMainButton<Card extends Answer>(card: Card, main: Action): Card {
  const { actions = [] } = card
  const same = actions.find(({ line }) => line === main.line)
  return { ...card, actions: [{ ...main, id: same?.id ?? main.id }, ...actions.filter((action) => action !== same)] }
}
