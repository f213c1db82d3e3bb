/**
 * The checks of `doctor` that an alert would reach somebody: the people in the on-call rotation have a contact, a pager
 * or push notification can wake them, and an external monitor gets a heartbeat, so that it notices when Quorum itself
 * is down.
 */
import { type CheckResult, type DoctorTexts, result } from './say.ts'

/** Settings for alerts. */
export interface OncallFacts {
  /** People of the rotation. `hasAccount`: on a connected platform. `hasPush`: an ntfy or Pushover contact. */
  people: readonly { name: string; hasAccount: boolean; hasPush: boolean }[]
  /** `unseen`: this process does not have the secret for incoming calls of the pager. */
  pager: 'none' | 'unseen' | 'one-way' | 'both-ways'
  hasHeartbeat: boolean
}

/** Checks that somebody would be alerted about incidents, and about a failure of the bot itself. */
export const oncallChecks = ({ people, pager, hasHeartbeat }: OncallFacts, translate: DoctorTexts): CheckResult[] => [
  checkRotation(people, translate),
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

function checkRotation(people: OncallFacts['people'], translate: DoctorTexts): CheckResult {
  const what = translate('oncall')
  const [first, ...others] = people.filter(({ hasAccount, hasPush }) => !hasAccount && !hasPush)
  if (people.length === 0) {
    return result('warn', what, translate('oncallNobody'), '# /pve oncall rotation ana luis')
  }
  if (!first) return result('pass', what, translate('oncallPass', toNameValues(people)))
  const next = `# people: [{ name: ${first.name}, ids: ["slack:U1"] }]`
  return result('fail', what, translate('oncallLost', toNameValues([first, ...others])), next)
}

/** Without a pager, only a push notification rings on a phone that silences the chat at night. */
function checkPush(people: OncallFacts['people'], translate: DoctorTexts): CheckResult {
  const withoutPush = people.filter(({ hasPush }) => !hasPush)
  if (people.length > 0 && withoutPush.length === 0) return result('pass', 'Pager', translate('pushPass'))

  const message = people.length === 0 ? translate('pagerNone') : translate('pushLacking', toNameValues(withoutPush))
  const next = `# people: [{ name: ${withoutPush[0]?.name ?? 'ana'}, ntfy: { url: … } }], ${translate('oncallPage')}`
  return result('warn', 'Pager', message, next)
}

function checkPager(pager: Exclude<OncallFacts['pager'], 'none'>, translate: DoctorTexts): CheckResult {
  if (pager === 'unseen') return result('pass', 'Pager', translate('pagerUnseen'))
  if (pager === 'both-ways') return result('pass', 'Pager', translate('pagerPass'))
  return result('warn', 'Pager', translate('pagerOneWay'), `# oncall.pager.hookSecret, ${translate('oncallPage')}`)
}
