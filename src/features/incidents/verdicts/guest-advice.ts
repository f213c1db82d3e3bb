/**
 * Decides which reason the `why GUEST` command shows first, and which advice it gives.
 *
 * Proxmox reports a VM as running even if its network is disconnected or a stale lock blocks its backups. In such a
 * case we show the fault first, and replace "Nothing to do" with the command that fixes it.
 *
 * The `Outlook` that these functions adjust is the general forecast for the guest: what is broken, what will happen
 * next, and what the user should do.
 */
import { type Outlook, outlookFields } from '../../../cluster/ha/prediction/outlook.ts'
import type { ReasonCode, WhyReason } from '../../../cluster/ha/why/reason.ts'
import type { WhyFacts } from '../../../cluster/ha/why/why-facts.ts'
import { defineTexts } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import type { RenderContext } from '../cards/incident-lines.ts'

/** Reasons that describe a normal state rather than a problem. */
export const normalReasons: readonly ReasonCode[] = [
  // HA keeps the guest running. The last three say which HA rule chose its node.
  'runs-as-wanted',
  'on-favourite',
  'not-avoided',
  'follows',
  // HA was asked to keep it off.
  'off-as-wanted',
  'off-disabled',
  // It runs without HA. The variants add a detail: there is only one node, it has no replica, it is tied to its node's
  // hardware, we can't tell if it could move, or Quorum itself runs in it.
  'runs-unmanaged',
  'runs-alone',
  'runs-unreplicated',
  'runs-tied',
  'runs-unjudged',
  'runs-quorum',
  // It is off for an ordinary reason, or a user or a Quorum job (`own-act`) has acted on it.
  'off-unmanaged',
  'stopped-by',
  'own-act',
  'last-cancelled',
  'never-started',
  'is-template',
  // It is being backed up.
  'backup-runs',
  'backup-stopped',
  'backup-paused',
  'backup-while-off',
  'backup-unclear',
]

/** Faults that a guest can have while Proxmox reports it as running normally. */
const hiddenFaults: readonly ReasonCode[] = [
  'stale-lock',
  'stale-container-lock',
  // The guest has no network.
  'unplugged',
  'bridge-missing',
  // HA can't move it to another node as the user would expect, or we can't tell.
  'pinned',
  'no-failover',
  'cannot-leave',
  'placement-unknown',
  'rule-ignored',
  // Some other node lacks something that the guest needs to start there.
  'storage-lacking',
  'replica-lacking',
  'snippet-lacking',
  'device-lacking',
  'bridge-lacking',
  'mapping-lacking',
  'content-lacking',
  'threads-lacking',
  'machine-lacking',
]

/** Reasons that would make the advice "Nothing to do" wrong. */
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

/**
 * Moves the first hidden fault to the front if the first reason is only a normal one. Applies to guests that are
 * running or have a stale lock.
 */
export function leadWithFault(reasons: readonly WhyReason[], { guest }: WhyFacts): readonly WhyReason[] {
  const fault = reasons.find(({ code }) => hiddenFaults.includes(code))
  const mayLead = guest?.status === 'running' || guest?.isLockStale
  if (!fault || !mayLead || !normalReasons.includes(reasons[0]!.code)) return reasons
  return [fault, ...reasons.filter((reason) => reason !== fault)]
}

/** Returns whether a lock would block the command, such as `vm start 100`. */
const isRefusedByLock = (command: string): boolean => /^(vm|ct) (start|stop) /.test(command)

/** Removes the start and stop commands that the guest's lock would block, and advises to unlock or wait instead. */
export function respectLock(outlook: Outlook, { sid, guest }: WhyFacts, { strings, language }: RenderContext): Outlook {
  // Two locks are no obstacle: starting a hibernated VM removes its `suspended` lock, and for a VM's stale lock we
  // suggest `vm unlock` before the start.
  const isLiftedFirst = guest?.lock === 'suspended' || (guest?.isLockStale && sid.startsWith('vm:'))
  if (guest?.lock === undefined || isLiftedFirst || !outlook.commands.some(isRefusedByLock)) return outlook

  const action = guest.isLockStale ? texts[language].unlockFirst : strings.ha.outlook.waitForLock
  return { ...outlook, action, commands: outlook.commands.filter((command) => !isRefusedByLock(command)) }
}

/**
 * Builds the fields with the forecast and advice. The outlook only considers whether the guest is running, so we add
 * the repair commands for its other faults here.
 */
export function listAdviceFields(
  outlook: Outlook,
  reasons: readonly { code: ReasonCode; repair: WhyReason['repair'] }[],
  { strings, language }: RenderContext,
): Field[] {
  const hasAdvice = outlook.action !== strings.ha.outlook.nothingToDo
  const repairs = reasons.flatMap(({ repair }) => repair ?? [])

  if (repairs.length > 0) {
    const action = hasAdvice ? outlook.action : texts[language].repair
    return outlookFields({ ...outlook, action, commands: [...new Set([...repairs, ...outlook.commands])] }, strings)
  }

  if (hasAdvice && reasons[0]?.code === 'last-failure') {
    return outlookFields({ ...outlook, action: `${texts[language].correctFirst} ${outlook.action}` }, strings)
  }

  const isContradicted = !hasAdvice && reasons.some(({ code }) => reasonsToAct.includes(code))
  return outlookFields(isContradicted ? { ...outlook, action: texts[language].unlessMeant } : outlook, strings)
}
