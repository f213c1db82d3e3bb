/**
 * Decides what `why` puts first for a guest that runs, and what it advises.
 *
 * Proxmox calls a VM running although its network is disconnected or a lock blocks its backups. Such a fault leads the
 * card, and its repair takes the place of "Nothing to do".
 */
import { type Outlook, outlookFields } from '../../../cluster/ha/prediction/outlook.ts'
import type { ReasonCode, WhyReason } from '../../../cluster/ha/why/reason.ts'
import type { WhyFacts } from '../../../cluster/ha/why/why-facts.ts'
import { defineTexts } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import type { RenderContext } from '../cards/incident-lines.ts'

/** Nobody has to care about these reasons. */
export const normalReasons: readonly ReasonCode[] = [
  'runs-as-wanted',
  'on-favourite',
  'not-avoided',
  'follows',
  'off-as-wanted',
  'off-disabled',
  'runs-unmanaged',
  'runs-alone',
  'runs-unreplicated',
  'runs-tied',
  'runs-unjudged',
  'runs-quorum',
  'off-unmanaged',
  'stopped-by',
  'own-act',
  'last-cancelled',
  'never-started',
  'is-template',
  'backup-runs',
  'backup-stopped',
  'backup-paused',
  'backup-while-off',
  'backup-unclear',
]

/** These are faults of a guest that runs, and Proxmox's state of the guest does not show them. */
const hiddenFaults: readonly ReasonCode[] = [
  'stale-lock',
  'stale-container-lock',
  'unplugged',
  'bridge-missing',
  'pinned',
  'no-failover',
  'cannot-leave',
  'placement-unknown',
  'rule-ignored',
  'storage-lacking',
  'replica-lacking',
  'snippet-lacking',
  'device-lacking',
  'bridge-lacking',
  'mapping-lacking',
]

/** "Nothing to do" would contradict these reasons. */
const reasonsToAct: readonly ReasonCode[] = [
  ...hiddenFaults,
  'off-disabled',
  'ignored',
  'start-unknown',
  'last-failure',
  'backup-not-cause',
]

const texts = defineTexts({
  en: {
    unlockFirst: 'Unlock it first, and then ask again.',
    correctFirst: 'Correct the cause first.',
    repair: 'To repair it:',
    unlessMeant: 'Correct what this card names, unless it is meant to be so.',
  },
  es: {
    unlockFirst: 'Primero quita el bloqueo, y luego pregunta otra vez.',
    correctFirst: 'Primero corrige la causa.',
    repair: 'Para repararlo:',
    unlessMeant: 'Corrige lo que señala esta tarjeta, salvo que sea intencional.',
  },
})

/** A fault of a running guest, or a stale lock on any, says more than the ordinary reason for its state. */
export function leadWithFault(reasons: readonly WhyReason[], { guest }: WhyFacts): readonly WhyReason[] {
  const fault = reasons.find(({ code }) => hiddenFaults.includes(code))
  const mayLead = guest?.status === 'running' || guest?.isLockStale
  if (!fault || !mayLead || !normalReasons.includes(reasons[0]!.code)) return reasons
  return [fault, ...reasons.filter((reason) => reason !== fault)]
}

const isRefusedByLock = (command: string): boolean => /^(vm|ct) (start|stop) /.test(command)

/** Takes out the starts and stops that the guest's lock would refuse. */
export function respectLock(outlook: Outlook, { sid, guest }: WhyFacts, { strings, language }: RenderContext): Outlook {
  // A start removes the lock of a hibernated VM, and the card puts `vm unlock` before the start for a stale one.
  const isLiftedFirst = guest?.lock === 'suspended' || (guest?.isLockStale && sid.startsWith('vm:'))
  if (guest?.lock === undefined || isLiftedFirst || !outlook.commands.some(isRefusedByLock)) return outlook

  const action = guest.isLockStale ? texts[language].unlockFirst : strings.ha.outlook.waitForLock
  return { ...outlook, action, commands: outlook.commands.filter((command) => !isRefusedByLock(command)) }
}

/** The outlook knows only whether the guest runs, so the repairs of its other faults are added here. */
export function listAdviceFields(
  outlook: Outlook,
  reasons: readonly { code: ReasonCode; repair: string | undefined }[],
  { strings, language }: RenderContext,
): Field[] {
  const hasAdvice = outlook.action !== strings.ha.outlook.nothingToDo
  const repairs = reasons.flatMap(({ repair }) => repair ?? [])

  if (repairs.length > 0) {
    const action = hasAdvice ? outlook.action : texts[language].repair
    return outlookFields({ ...outlook, action, commands: [...repairs, ...outlook.commands] }, strings)
  }

  if (hasAdvice && reasons[0]?.code === 'last-failure') {
    return outlookFields({ ...outlook, action: `${texts[language].correctFirst} ${outlook.action}` }, strings)
  }

  const isContradicted = !hasAdvice && reasons.some(({ code }) => reasonsToAct.includes(code))
  return outlookFields(isContradicted ? { ...outlook, action: texts[language].unlessMeant } : outlook, strings)
}
