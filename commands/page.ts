/**
 * The `page` command, which wakes a colleague with a direct message and a push notification, even during quiet hours
 * and maintenance windows.
 *
 * For example, `page ana the NAS is down` sends one page to all of Ana's accounts and devices. A page typed in an
 * incident's thread refers to that incident. Duplicate pages and too many pages to one person are rejected, but only at
 * the moment of sending.
 *
 * With `handover:true`, the page also asks the colleague to take over the incident, which they accept with a button. If
 * the person or incident is missing, we reply with buttons for choosing one.
 */
import { z } from 'zod'
import { answer, defineCommand, type PlanContext, planAction } from '../src/core/command.ts'
import { UserError } from '../src/core/errors.ts'
import type { Language } from '../src/core/language.ts'
import { type Action, commandButton, type Message, optionalField } from '../src/core/message.ts'
import { formatDuration, timestampsAsText } from '../src/core/time.ts'
import { arg } from '../src/core/values/args.ts'
import { applyAction } from '../src/features/incidents/actions.ts'
import { createRenderContext } from '../src/features/incidents/cards/incident-lines.ts'
import { incidentTitle } from '../src/features/incidents/cards/incident-title.ts'
import {
  changeIncident,
  explainRefusal,
  findIncident,
  findIncidentToChange,
  visibleIncidents,
} from '../src/features/incidents/incident-commands.ts'
import type { Incident } from '../src/features/incidents/incidents.ts'
import {
  findOncall,
  findRecipient,
  listColleagues,
  type Recipient,
  toPlainText,
} from '../src/features/incidents/oncall/pages/find-recipient.ts'
import { preferOwnIncidents } from '../src/features/incidents/oncall/pages/handover-rules.ts'
import { writeStatusCard } from '../src/features/incidents/oncall/pages/page-messages.ts'
import { isReachable, type PageRequest, pageLimit } from '../src/features/incidents/oncall/pages/pages.ts'
import { findResponder } from '../src/features/incidents/oncall/responders.ts'
import { nameClusterInTitle } from '../src/orders/name-cluster.ts'
import { formatFormLine } from '../src/orders/request.ts'
import { examples, phrases, text } from './page.text.ts'

const args = z.object({
  person: arg.text({ longest: 100 }).optional(),
  text: arg.text({ longest: 300 }).optional(),
  incident: arg.incident().optional(),
  handover: arg.boolean().optional(),
})

/** How many colleagues to offer as buttons when no recipient is given. */
const maxRecipientButtons = 4
/** How many buttons a handover offers. It gets more, because it has no other way to choose a colleague by button. */
const maxHandoverChoices = 10

type Context = PlanContext<z.output<typeof args>, typeof text.en>

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  scope: 'no-cluster',
  args,
  positionals: ['person', 'text'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, translate, services, userError } = context
    // In a student's practice lab, there are no colleagues to page.
    if (services.student) throw userError('no-colleagues')
    if (args.handover) return planHandover(context)

    const incidentId = await findIncidentId(context)
    const incident = incidentId === undefined ? undefined : await findIncident(context, incidentId)
    if (args.person === undefined) return offerPeople(context, incident)

    const draft = await draftPage(context, await readRecipient(context, incident), incident)
    return planAction({
      title: translate('title', { person: draft.personName }),
      fields: optionalField(translate('reason'), draft.text),
      explain: { shell: [], clicks: [] },
      act: (id) => sendPage(context, { ...draft, id, atMs: Date.now() }),
    })
  },
})

/**
 * Plans `page … handover:true`. It picks the incident, checks that the caller may hand it over, and then picks the
 * recipient. If either choice is unclear, it replies with buttons instead.
 */
async function planHandover(context: Context) {
  const { args, caller, channel, translate, services, userError } = context
  const { access } = services

  let incidentId = await findIncidentId(context)
  if (incidentId === undefined) {
    const candidates = preferOwnIncidents(await visibleIncidents(context, { live: true }), caller.identity, services)
    if (candidates.length === 0) throw userError('nothing-to-hand-over')
    if (candidates.length > 1) return offerIncidents(context, candidates)
    incidentId = candidates[0]!.id
  }

  // Do a dry run of the handover first, so that we don't wake anyone for an incident that the caller can't hand over.
  const incident = await findIncidentToChange(context, incidentId)
  const offer = { kind: 'offer', by: caller.identity, page: '', to: '', accounts: [] } as const
  const dryRun = applyAction(incident, offer, {
    now: services.oncall.now(),
    samePerson: (a, b) => access.samePerson(a, b),
  })
  if (!dryRun.done && dryRun.why !== 'unknown') throw explainRefusal(dryRun, caller, services)
  if (args.person === undefined) return offerOperators(context, incident)

  // If the name matches nobody, as in "hand this to an admin", offer a choice of colleagues instead of failing.
  const recipient = await readRecipient(context, incident).catch((error) => {
    if (error instanceof UserError && error.code.startsWith('unknown-person')) return undefined
    throw error
  })
  if (!recipient) return offerOperators(context, incident)

  const draft = await draftPage(context, recipient, incident)
  const { accounts } = draft
  if (accounts.some((account) => access.samePerson(account, caller.identity))) throw userError('handover-to-self')

  return planAction({
    title: translate('handOver', { person: draft.personName }),
    fields: optionalField(translate('reason'), draft.text),
    explain: { shell: [], clicks: [] },
    async act(id) {
      // Send the page first. Its rate limits may reject it, and the incident must not show an offer that nobody got.
      const card = await sendPage(context, { ...draft, isHandover: true, id, atMs: Date.now() })
      // `once` makes the action idempotent, and `page` links the offer to the page that we just sent.
      const action = { ...offer, once: id, page: id, to: draft.personName, accounts }
      await changeIncident(incident.id, action, { target: channel }, caller, services)
      return card
    },
  })
}

/** Rejoins the two arguments, and lets `findRecipient` decide where the name ends and the reason begins. */
async function readRecipient(context: Context, incident: Incident | undefined): Promise<Recipient> {
  const { args, channel, services } = context
  const clusters = await listClustersMeant(context, incident)
  return findRecipient(`${args.person} ${args.text ?? ''}`.trim(), { channel, clusters }, services)
}

/** Returns the cluster of the incident or of the channel, or else all clusters in which the caller is an operator. */
async function listClustersMeant(context: Context, incident: Incident | undefined): Promise<string[]> {
  const { caller, channel, services } = context
  const { access, channels, clusterNames } = services
  if (incident) return [incident.cluster]

  const verdicts = await Promise.all(
    clusterNames.map((cluster) => access.may(caller.identity, 'operator', { cluster, channel })),
  )
  const ownClusters = clusterNames.filter((_, i) => verdicts[i])
  const channelCluster = ownClusters.find((cluster) => cluster === channels.clusterOf(channel))
  return channelCluster === undefined ? ownClusters : [channelCluster]
}

/**
 * Builds the page to send, except for its ID and time.
 * @throws UserError `cannot-be-paged` if we have no way to reach the person, and `has-no-role`, `cannot-act` or
 *   `cannot-take-over` if they may not get this page
 */
async function draftPage(
  context: Context,
  { person, reason }: Recipient,
  incident: Incident | undefined,
): Promise<Omit<PageRequest, 'id' | 'atMs'>> {
  const { args, caller, services, userError } = context
  const { access, pages } = services
  const personName = access.nameOf(person)
  if (!isReachable(pages.reachOf(person))) throw userError('cannot-be-paged', { person: personName })

  const responder = await findResponder(person, incident?.cluster, services)
  // A handover is accepted with a button, so it needs a chat account.
  if (incident && args.handover && !responder?.accounts.length) {
    throw userError('cannot-take-over', { person: personName, cluster: incident.cluster })
  }
  if (!responder || !isReachable(responder)) {
    if (!incident) throw userError('has-no-role', { person: personName })
    throw userError('cannot-act', { person: personName, cluster: incident.cluster })
  }

  return {
    by: caller.identity,
    byName: access.nameOf(caller.identity),
    ...responder,
    personName,
    // Strip a leading comma or semicolon left over from a sentence like "hand this to ana, I am going to bed".
    text: toPlainText(reason).replace(/^[,;]\s*/, '') || undefined,
    incident: incident && {
      id: incident.id,
      isOpen: incident.state !== 'resolved',
      titles: { en: formatIncidentTitle(incident, 'en', context), es: formatIncidentTitle(incident, 'es', context) },
    },
  }
}

/**
 * Sends the page and returns the chat message that shows its status.
 * @throws UserError `just-paged` for a duplicate, or `paged-too-often` if the person's limit has been reached
 */
async function sendPage({ caller, services, userError }: Context, request: PageRequest): Promise<Message> {
  const person = request.personName
  const sendResult = await services.pages.send(request)
  if (sendResult.kind === 'repeated') throw userError('just-paged', { person })
  if (sendResult.kind === 'limited') {
    const { count, withinMinutes: minutes } = pageLimit
    throw userError('paged-too-often', { person, count, minutes, wait: formatDuration(sendResult.waitMs / 1000) })
  }

  const { language } = caller
  return writeStatusCard({ request, notifications: [] }, { language, strings: services.strings[language] })
}

/** Returns the incident given as an argument, or else the one whose thread the command was typed in, if any. */
async function findIncidentId({ args, caller, channel, thread, services }: Context): Promise<string | undefined> {
  return args.incident ?? services.alerts?.incidentOfThread({ identity: caller.identity, target: channel, thread })
}

function formatIncidentTitle(incident: Incident, language: Language, { caller, services }: Context): string {
  const renderContext = createRenderContext(services.strings, services.access, { language, tz: caller.tz })
  const title = timestampsAsText(incidentTitle(incident, renderContext))
  return nameClusterInTitle(title, incident.cluster, services.clusterNames)
}

/** Returns a button that runs the handover command again with the chosen incident or person filled in. */
function createHandoverButton({ args }: Context, choice: Record<string, string>, label: string): Action {
  const values: Record<string, string> = {}
  if (args.person !== undefined) values.person = args.person
  if (args.text !== undefined) values.text = toPlainText(args.text)
  return commandButton(formatFormLine({ path: 'page', values: { ...values, ...choice, handover: 'true' } }), label)
}

function offerIncidents(context: Context, incidents: readonly Incident[]) {
  const { caller, translate } = context
  const actions = incidents
    .slice(0, maxHandoverChoices)
    .map((incident) =>
      createHandoverButton(context, { incident: incident.id }, formatIncidentTitle(incident, caller.language, context)),
    )
  return answer({ title: translate('whichIncident'), actions })
}

/** Replies with a button for each colleague who could take over the incident, starting with those on call. */
async function offerOperators(context: Context, incident: Incident) {
  const { caller, translate, services } = context
  const actions: Action[] = []
  for (const { person, accounts } of await listColleagues(caller.identity, incident.cluster, services)) {
    if (accounts.length === 0) continue

    const label = translate('handOver', { person: services.access.nameOf(person) })
    actions.push(createHandoverButton(context, { person, incident: incident.id }, label))
    if (actions.length === maxHandoverChoices) break
  }

  return answer({
    title: translate('toWhom'),
    text: translate(actions.length > 0 ? 'howHandover' : 'noOperators'),
    fields: [{ name: translate('incident'), value: formatIncidentTitle(incident, caller.language, context) }],
    actions,
  })
}

/** Replies to a `page` command without a name. It pages nobody, and offers buttons with the person on call first. */
async function offerPeople(context: Context, incident: Incident | undefined) {
  const { args, caller, translate, services } = context
  const { access } = services
  const oncall = await findOncall(await listClustersMeant(context, incident), services)
  const colleagues = await listColleagues(caller.identity, incident?.cluster, services)

  const values: Record<string, string> = {}
  if (args.text !== undefined) values.text = toPlainText(args.text)
  if (incident) values.incident = incident.id

  const actions = colleagues.slice(0, maxRecipientButtons).map(({ person }) => {
    const line = formatFormLine({ path: 'page', values: { person, ...values } })
    return commandButton(line, translate('title', { person: access.nameOf(person) }))
  })

  const whoIsOncall =
    oncall === undefined ? translate('noOncall') : translate('oncall', { person: access.nameOf(oncall) })
  return answer({ title: translate('whom'), text: `${whoIsOncall} ${translate('how')}`, actions })
}
