/**
 * Words a verdict, which is what a node's log says about why it went down: one sentence for lists, and for a card also
 * the details, the advice and the log lines that it rests on.
 *
 * "Fenced" means that the node lost quorum (the majority of the cluster's votes) and that the watchdog of high
 * availability reset it, so that its guests could safely start elsewhere. The wording keeps a proven cause apart from a
 * likely one.
 */
import { asDetail } from '../../../core/cards/marks.ts'
import { interpolate, type Locale } from '../../../core/language.ts'
import type { Field, Message } from '../../../core/message.ts'
import type { Strings } from '../../../core/ports.ts'
import type { Identity } from '../../../core/roles.ts'
import { timestampMarkup } from '../../../core/time.ts'
import { describeLogZone, describeMissingPrivilege, formatLogLines } from './show-log.ts'
import { kernelTrouble, signs } from './signs.ts'
import { verdictTexts } from './texts.ts'
import { hasRebooted, type LogVerdict, lacksRequester, type OutageCause, type PowerRequester } from './verdict.ts'

interface VerdictContext extends Locale {
  strings: Strings
  nameOf(identity: Identity): string
}

type Texts = typeof verdictTexts.en

/** One sentence without its full stop: `pve3 was rebooted in an orderly way by Ana through Quorum`. */
export function summarizeVerdict(verdict: LogVerdict, context: Pick<VerdictContext, 'language' | 'nameOf'>): string {
  const { node, cause, nic, fencing, requester } = verdict
  const texts = verdictTexts[context.language]

  const isLikelyFenced = cause === 'self-fenced' && fencing === 'likely'
  // judge.ts gives the cause `hung-nic` only with a card, and no other cause shows it.
  let sentence = interpolate(isLikelyFenced ? texts.likelyFenced : texts.causes[cause], { node, nic: nic ?? '?' })
  if (requester) sentence += ` ${describeRequester(requester, context)}`
  if (nic !== undefined && cause !== 'hung-nic') sentence += interpolate(texts.afterHang, { nic })
  return sentence
}

function describeRequester(requester: PowerRequester, context: Pick<VerdictContext, 'language' | 'nameOf'>): string {
  const { requesters, byShellUser } = verdictTexts[context.language]
  if (requester.via === 'quorum') return interpolate(requesters.quorum, { person: context.nameOf(requester.person) })
  if (requester.via === 'service') return interpolate(requesters.service, requester)
  if (requester.via === 'open-shell') return interpolate(requesters['open-shell'], requester)
  if (requester.via === 'shell' && requester.user !== undefined)
    return interpolate(byShellUser, { user: requester.user })
  return interpolate(requesters[requester.via])
}

/** The sentences that follow the summary. There may be none. */
export function listVerdictDetails(verdict: LogVerdict, locale: Locale): string[] {
  const { cause, fencing, requester, wasCutOff, endedAtSeconds } = verdict
  const { details, lastLine } = verdictTexts[locale.language]
  const keys: (keyof Texts['details'])[] = []

  if (fencing === 'likely') keys.push('likelyFenced')
  else if (cause === 'self-fenced') keys.push('selfFenced')
  else if (cause === 'watchdog') keys.push('watchdog')
  else if (fencing === 'proven') keys.push('thenFenced')

  if (wasCutOff) keys.push('wasCutOff')
  if (lacksRequester(verdict)) keys.push('noRequester')
  if (requester?.via === 'proxmox') keys.push('proxmoxUser')
  if (hasOtherKernelTrouble(verdict)) keys.push('kernelTrouble')
  if (cause === 'log-ends') keys.push('logEnds')
  if (cause === 'ambiguous') keys.push('ambiguous')

  const sentences = keys.map((key) => details[key])
  if (endedAtSeconds !== undefined)
    sentences.push(interpolate(lastLine, { at: timestampMarkup(endedAtSeconds * 1000, locale) }))
  return sentences
}

/** Whether the kernel has reported trouble that the cause does not name. */
const hasOtherKernelTrouble = ({ cause, evidence }: LogVerdict): boolean =>
  cause !== 'kernel-panic' && cause !== 'out-of-memory' && evidence.some(kernelTrouble)

const adviceByCause: Partial<Record<OutageCause, Exclude<keyof Texts['advice'], 'nic'>>> = {
  'self-fenced': 'fenced',
  watchdog: 'readLog',
  'out-of-memory': 'memory',
  'kernel-panic': 'readLog',
  'cut-off': 'readLog',
  'log-ends': 'hardware',
  ambiguous: 'readLog',
  'no-log': 'journal',
  unread: 'readLog',
}

/** What to do so that it does not happen again, with the command that shows more. Undefined if there is nothing to do. */
export function adviseOn(verdict: LogVerdict, { language }: Locale): string | undefined {
  const { node, cause, nic, wasCutOff, evidence } = verdict

  // A node also loses quorum when corosync is stopped, and then its cable is fine.
  const hasLostLinks = evidence.some((line) => signs.linkDown(line) ?? signs.peersLost(line))

  let key = adviceByCause[cause]
  if (hasOtherKernelTrouble(verdict)) key = 'readLog'
  if (hasLostLinks && (wasCutOff || cause === 'cut-off')) key = 'network'

  const texts = verdictTexts[language].advice
  const advice = nic === undefined ? key && interpolate(texts[key], { node }) : interpolate(texts.nic, { nic })
  if (advice === undefined) return undefined

  return cause === 'no-log' ? advice : `${advice}\n\`/pve ${suggestLogCommand(verdict)}\``
}

/** The command that shows more of the log than the verdict does. */
export function suggestLogCommand(verdict: LogVerdict): string {
  const selection = hasRebooted(verdict) ? 'boot:previous' : 'service:corosync since:1d'
  return `node log ${verdict.node} ${selection}`
}

/** The lines that the verdict rests on, or the privilege that is needed to read them. */
export function describeBasis({ evidence, token }: LogVerdict, locale: Locale): { fields: Field[]; log?: string[] } {
  if (token !== undefined) return { fields: describeMissingPrivilege(token, locale.language) }
  if (evidence.length === 0) return { fields: [] }

  const { basis, untested } = verdictTexts[locale.language]
  return {
    fields: [asDetail({ name: basis, value: untested }), describeLogZone(locale)],
    log: formatLogLines(evidence, locale),
  }
}

/** The verdict as a message of its own, for the thread of an incident. */
export function verdictMessage(verdict: LogVerdict, context: VerdictContext): Message {
  const advice = adviseOn(verdict, context)
  const basis = describeBasis(verdict, context)
  if (advice !== undefined) basis.fields.unshift({ name: context.strings.ha.outlook.labels.action, value: advice })

  const message: Message = { title: summarizeVerdict(verdict, context), state: 'info', ...basis }
  const details = listVerdictDetails(verdict, context)
  if (details.length > 0) message.text = details.join(' ')
  return message
}
