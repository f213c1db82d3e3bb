/**
 * Wakes a colleague by direct message and push notification. Quiet hours and maintenance windows do not hold it back.
 *
 * `page ana the NAS is down` sends one page to all of Ana's accounts and devices. A page that is typed in the thread of
 * an incident is about that incident. Repeats and too many pages to one person are refused when the page is sent, not
 * when it is planned.
 */
import { z } from 'zod'
import { answer, defineCommand, type PlanContext, planAction } from '../src/core/command.ts'
import { defineTexts, type Language } from '../src/core/language.ts'
import { commandButton, optionalField } from '../src/core/message.ts'
import { formatDuration, timestampsAsText } from '../src/core/time.ts'
import { arg } from '../src/core/values/args.ts'
import { createRenderContext } from '../src/features/incidents/cards/incident-lines.ts'
import { incidentTitle } from '../src/features/incidents/cards/incident-title.ts'
import { findIncident } from '../src/features/incidents/incident-commands.ts'
import {
  findRecipient,
  listColleagues,
  listOncall,
  toPlainText,
} from '../src/features/incidents/oncall/pages/find-recipient.ts'
import { pageErrors } from '../src/features/incidents/oncall/pages/page-errors.ts'
import { writeStatusCard } from '../src/features/incidents/oncall/pages/page-messages.ts'
import { isReachable, type PageRequest, pageLimit } from '../src/features/incidents/oncall/pages/pages.ts'
import { nameClusterInTitle } from '../src/orders/name-cluster.ts'
import { formatFormLine } from '../src/orders/request.ts'

const args = z.object({
  person: arg.text({ longest: 100 }).optional(),
  text: arg.text({ longest: 300 }).optional(),
  incident: arg.incident().optional(),
})

const maxOffered = 4

const text = defineTexts({
  en: {
    summary: 'Wake a colleague by direct message and push notification, also in quiet hours',
    args: {
      person: 'A name, a mention, or oncall for the person on call',
      text: 'Why you need them, in at most 300 characters',
      incident: 'Id. Default: the incident in whose thread you write',
    },
    strings: {
      title: 'Page {person}',
      reason: 'Reason',
      whom: 'Whom do you want to page?',
      oncall: '{person} is on call.',
      noOncall: 'Nobody is on call.',
      how: 'To page somebody and say why, write `page NAME` and the reason.',
    },
    errors: pageErrors.en,
  },
  es: {
    summary: 'Despertar a un colega con un mensaje directo y una notificación push, aun en horas de silencio',
    args: {
      person: 'Un nombre, una mención, o guardia para quien está de guardia',
      text: 'Para qué lo necesitas, en 300 caracteres como máximo',
      incident: 'Id. Por defecto: el incidente en cuyo hilo escribes',
    },
    strings: {
      title: 'Avisar a {person}',
      reason: 'Motivo',
      whom: '¿A quién quieres avisar?',
      oncall: '{person} está de guardia.',
      noOncall: 'Nadie está de guardia.',
      how: 'Para avisar a alguien y decirle por qué, escribe `page NAME` y el motivo.',
    },
    errors: pageErrors.es,
  },
})

type Context = PlanContext<z.output<typeof args>, typeof text.en>

export default defineCommand({
  aliases: { es: ['avisar'] },
  role: 'operator',
  risk: 'changes',
  cluster: false,
  args,
  positionals: ['person', 'text'],
  text,
  phrases: {
    en: [
      ['(notify|call|wake up|escalate to) {person}', 'person:{person}'],
      ['wake {colleague} up (|{text})', 'person:{colleague} text:{text}'],
      ['(ping|alert|I need|send an alert to) {colleague}', 'person:{colleague}'],
      ['(ping|alert) {colleague} {text}', 'person:{colleague} text:{text}'],
      ['get {person} out of bed', 'person:{person}'],
      ['(notify|alert) {colleague} that {text}', 'person:{colleague} text:{text}'],
      ['(notify|wake up|escalate to) the on call', 'person:oncall'],
      '(notify|wake up) (somebody|someone|a colleague)',
    ],
    es: [
      ['(avísale a|avisa a|despierta a|llama a|notifica a|escalar a) {person}', 'person:{person}'],
      ['(avísale a|avisa a) {person} que {text}', 'person:{person} text:{text}'],
      ['(avisa a|despierta a|notifica a) la guardia', 'person:oncall'],
      '(avisa a|despierta a) (alguien|un colega)',
    ],
  },
  examples: [
    { input: 'page ana the storage is full and I need help', answers: true },
    { input: 'page oncall incident:i-4f2a9c', answers: true },
    { input: 'page', answers: true },
    { input: 'page anna', refuses: 'unknown-person-near' },
  ],
  async plan(context) {
    const { args, caller, channel, translate, services, userError } = context
    const { pages, access, strings } = services
    if (services.student) throw userError('no-colleagues')

    const incident = await findSubject(context)
    if (args.person === undefined) return offerPeople(context, incident?.id)

    const { person, reason } = await findRecipient(`${args.person} ${args.text ?? ''}`.trim(), channel, services)
    const personName = access.nameOf(person)
    const reach = pages.reachOf(person)
    if (!isReachable(reach)) throw userError('cannot-be-paged', { person: personName })

    const shownReason = toPlainText(reason) || undefined
    return planAction({
      title: translate('title', { person: personName }),
      fields: optionalField(translate('reason'), shownReason),
      explain: { shell: [], clicks: [] },
      async act(id) {
        const sender = { by: caller.identity, byName: access.nameOf(caller.identity) }
        const request: PageRequest = {
          id,
          ...sender,
          person,
          personName,
          ...reach,
          text: shownReason,
          incident,
          atMs: Date.now(),
        }

        const admission = await pages.send(request)
        if (admission.kind === 'repeated') throw userError('just-paged', { person: personName })
        if (admission.kind === 'limited') {
          const { count, withinMinutes: minutes } = pageLimit
          const wait = formatDuration(admission.waitMs / 1000)
          throw userError('paged-too-often', { person: personName, count, minutes, wait })
        }

        return writeStatusCard(
          { request, notifications: [] },
          { language: caller.language, strings: strings[caller.language] },
        )
      },
    })
  },
})

/** The incident that is named, else the one in whose thread the command is typed. */
async function findSubject(context: Context): Promise<PageRequest['incident']> {
  const { args, caller, channel, thread, services } = context
  const conversation = { identity: caller.identity, target: channel, thread }
  const id = args.incident ?? (await services.alerts?.incidentOfThread(conversation))
  if (id === undefined) return undefined

  const incident = await findIncident(context, id)
  const writeTitle = (language: Language): string => {
    const context = createRenderContext(services.strings, services.access, { language, tz: caller.tz })
    return nameClusterInTitle(
      timestampsAsText(incidentTitle(incident, context)),
      incident.cluster,
      services.clusterNames,
    )
  }
  return { id: incident.id, titles: { en: writeTitle('en'), es: writeTitle('es') } }
}

/** Without a name nobody is paged. The buttons offer the person on call first. */
async function offerPeople({ args, caller, translate, services }: Context, incidentId: string | undefined) {
  const { access } = services
  const [oncall] = await listOncall(services)
  const colleagues = await listColleagues(caller.identity, services)

  const values: Record<string, string> = {}
  if (args.text !== undefined) values.text = toPlainText(args.text)
  if (incidentId !== undefined) values.incident = incidentId

  const actions = colleagues.slice(0, maxOffered).map((person) => {
    const line = formatFormLine({ path: 'page', values: { person, ...values } })
    return commandButton(line, translate('title', { person: access.nameOf(person) }))
  })

  const whoIsOncall =
    oncall === undefined ? translate('noOncall') : translate('oncall', { person: access.nameOf(oncall) })
  return answer({ title: translate('whom'), text: `${whoIsOncall} ${translate('how')}`, actions })
}
