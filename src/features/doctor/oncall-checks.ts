/**
 * Checks that an alert would actually reach someone. Part of `doctor`, Quorum's self-test.
 *
 * There are three checks: everyone in the on-call rotation can be contacted, a pager or push notification can wake
 * them, and Quorum sends a heartbeat to an external monitor, which notices when Quorum itself is down.
 */
import { type CheckResult, type DoctorTexts, result } from './say.ts'

/** A summary of the alerting configuration. */
export interface OncallFacts {
  /**
   * The people in the on-call rotation. `hasAccount` means an account on a connected chat platform, and `hasPush` means
   * an ntfy or Pushover contact. `canRespond` is false if their role lets them acknowledge the incidents of no cluster.
   */
  people: readonly { name: string; hasAccount: boolean; hasPush: boolean; canRespond: boolean }[]
  /**
   * How the pager service is connected. `one-way` means that it receives incidents, and `both-ways` that it also sends
   * acknowledgements back. `unseen` means that we can't tell which, because only the bot process has the webhook
   * secret.
   */
  pager: 'none' | 'unseen' | 'one-way' | 'both-ways'
  hasHeartbeat: boolean
}

/** Checks that someone would be alerted about incidents, and about a failure of Quorum itself. */
export const oncallChecks = ({ people, pager, hasHeartbeat }: OncallFacts, translate: DoctorTexts): CheckResult[] => [
  checkRotation(people, translate),
  // A pager service can wake people. Without one, each of them needs push notifications.
  pager === 'none' ? checkPush(people, translate) : checkPager(pager, translate),
  hasHeartbeat
    ? result('pass', 'Heartbeat', translate('heartbeatPass'))
    : result(
        'warn',
        'Heartbeat',
        translate('heartbeatNone'),
        `# heartbeat: { url: …, every: 60s }, ${translate('oncallPage')}`,
      ),
]

const toNameValues = (people: OncallFacts['people']) => ({ names: people.map(({ name }) => name).join(', ') })

/**
 * Warns if the rotation is empty or has a member whom alerts skip, and fails if one of its members can't be reached by
 * chat or push notification.
 */
function checkRotation(people: OncallFacts['people'], translate: DoctorTexts): CheckResult {
  const checkName = translate('oncall')
  const [firstUnreachable, ...otherUnreachable] = people.filter(({ hasAccount, hasPush }) => !hasAccount && !hasPush)
  if (people.length === 0) {
    return result('warn', checkName, translate('oncallNobody'), '# /pve oncall rotation ana luis')
  }

  const skipped = people.filter(({ canRespond }) => !canRespond)
  if (!firstUnreachable && skipped.length > 0) {
    return result('warn', checkName, translate('oncallSkipped', toNameValues(skipped)), '# /pve oncall who')
  }
  if (!firstUnreachable) return result('pass', checkName, translate('oncallPass', toNameValues(people)))
  const nextStep = `# people: [{ name: ${firstUnreachable.name}, ids: ["slack:U1"] }]`
  return result(
    'fail',
    checkName,
    translate('oncallLost', toNameValues([firstUnreachable, ...otherUnreachable])),
    nextStep,
  )
}

/**
 * Warns unless everyone in the rotation can receive push notifications. Without a pager, they are the only way to ring
 * a phone that mutes the chat at night.
 */
function checkPush(people: OncallFacts['people'], translate: DoctorTexts): CheckResult {
  const withoutPush = people.filter(({ hasPush }) => !hasPush)
  if (people.length > 0 && withoutPush.length === 0) return result('pass', 'Pager', translate('pushPass'))

  const message = people.length === 0 ? translate('pagerNone') : translate('pushLacking', toNameValues(withoutPush))
  const nextStep = `# people: [{ name: ${withoutPush[0]?.name ?? 'ana'}, ntfy: { url: … } }], ${translate('oncallPage')}`
  return result('warn', 'Pager', message, nextStep)
}

function checkPager(pager: Exclude<OncallFacts['pager'], 'none'>, translate: DoctorTexts): CheckResult {
  if (pager === 'unseen') return result('pass', 'Pager', translate('pagerUnseen'))
  if (pager === 'both-ways') return result('pass', 'Pager', translate('pagerPass'))
  return result('warn', 'Pager', translate('pagerOneWay'), `# oncall.pager.hookSecret, ${translate('oncallPage')}`)
}
