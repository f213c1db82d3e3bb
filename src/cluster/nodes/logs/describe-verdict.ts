/**
 * Formats a verdict, which is our conclusion from a node's log about why the node went down. Lists show a one-sentence
 * summary, while cards add details, advice and the supporting log lines.
 *
 * The texts distinguish between a proven cause and one that is only likely.
 */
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

/** Returns a sentence without a final period, such as `pve3 was rebooted in an orderly way by Ana through Quorum`. */
export function summarizeVerdict(verdict: LogVerdict, context: Pick<VerdictContext, 'language' | 'nameOf'>): string {
  const { node, cause, nic, fencing, requester } = verdict
  const texts = verdictTexts[context.language]

  const isLikelyFenced = cause === 'self-fenced' && fencing === 'likely'
  // judge.ts always sets `nic` for the cause `hung-nic`, and no other text uses it, so the `?` is never shown.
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

/** Returns the explanatory sentences that follow the summary, if any. */
export function listVerdictDetails(verdict: LogVerdict, locale: Locale): string[] {
  const { cause, fencing, requester, wasCutOff, endedAtSeconds } = verdict
  const { details, lastLine } = verdictTexts[locale.language]
  // `fencing` is set if the HA watchdog reset the node: `proven` if it logged that, `likely` if only the timing fits.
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

/** Returns whether the kernel logged a problem that the verdict's cause doesn't already mention. */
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

/** Returns advice on preventing a repeat, or `undefined` if there is nothing to do. */
export function adviseOn(verdict: LogVerdict, { language }: Locale): string | undefined {
  const { node, cause, nic, wasCutOff, evidence } = verdict

  // Only blame the network if links went down. A node also loses quorum when corosync is simply stopped.
  const hasLostLinks = evidence.some((line) => signs.linkDown(line) ?? signs.peersLost(line))

  // Later cases override earlier ones, and a hung network card (`nic`) overrides them all.
  let key = adviceByCause[cause]
  if (hasOtherKernelTrouble(verdict)) key = 'readLog'
  if (hasLostLinks && (wasCutOff || cause === 'cut-off')) key = 'network'

  const texts = verdictTexts[language].advice
  return nic === undefined ? key && interpolate(texts[key], { node }) : interpolate(texts.nic, { nic })
}

/** Returns the `node log` command that shows more of the relevant log. */
export function suggestLogCommand(verdict: LogVerdict): string {
  const selection = hasRebooted(verdict) ? 'boot:previous' : 'service:corosync since:1d'
  return `node log ${verdict.node} ${selection}`
}

/** Returns the card content that shows the verdict's evidence, or the privilege that we need to read the log. */
function describeEvidence({ evidence, token }: LogVerdict, locale: Locale): { fields: Field[]; log?: string[] } {
  if (token !== undefined) return { fields: describeMissingPrivilege(token, locale.language) }
  if (evidence.length === 0) return { fields: [] }
  return { fields: [describeLogZone(locale)], log: formatLogLines(evidence, locale) }
}

/** Builds a standalone message for the verdict, to be posted in an incident's thread. */
export function verdictMessage(verdict: LogVerdict, context: VerdictContext): Message {
  const advice = adviseOn(verdict, context)
  const evidence = describeEvidence(verdict, context)
  if (advice !== undefined) {
    const value = verdict.cause === 'no-log' ? advice : `${advice}\n\`/pve ${suggestLogCommand(verdict)}\``
    evidence.fields.unshift({ name: context.strings.ha.outlook.labels.action, value })
  }

  const message: Message = { title: summarizeVerdict(verdict, context), state: 'info', ...evidence }
  const details = listVerdictDetails(verdict, context)
  if (details.length > 0) message.text = details.join(' ')
  return message
}
