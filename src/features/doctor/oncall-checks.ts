import { type Found, result, type Translate } from './say.ts'

/** Settings for alerts. */
export interface OncallFacts {
  /** People of the rotation. `hasAccount`: on a connected platform. `hasPush`: an ntfy or Pushover contact. */
  people: readonly { name: string; hasAccount: boolean; hasPush: boolean }[]
  /** `unseen`: this process does not have the secret for incoming calls of the pager. */
  pager: 'none' | 'unseen' | 'one-way' | 'both-ways'
  hasHeartbeat: boolean
}

/** Checks that somebody would be alerted about incidents, and about a failure of the bot itself. */
export const oncallChecks = ({ people, pager, hasHeartbeat }: OncallFacts, translate: Translate): Found[] => [
  rotationCheck(people, translate),
  pager === 'none' ? pushCheck(people, translate) : pagerCheck(pager, translate),
  hasHeartbeat
    ? result('pass', 'Heartbeat', translate('heartbeatPass'))
    : result(
        'warn',
        'Heartbeat',
        translate('heartbeatNone'),
        `# heartbeat: { url: …, every: 60s }, ${translate('oncallPage')}`,
      ),
]

const names = (people: OncallFacts['people']) => ({ names: people.map(({ name }) => name).join(', ') })

function rotationCheck(people: OncallFacts['people'], translate: Translate): Found {
  const what = translate('oncall')
  const [first, ...others] = people.filter(({ hasAccount, hasPush }) => !hasAccount && !hasPush)
  if (people.length === 0) {
    return result('warn', what, translate('oncallNobody'), '# /pve oncall rotation ana luis')
  }
  if (!first) return result('pass', what, translate('oncallPass', names(people)))
  const next = `# people: [{ name: ${first.name}, ids: ["slack:U1"] }]`
  return result('fail', what, translate('oncallLost', names([first, ...others])), next)
}

/** Without a pager, only a push notification rings on a phone that silences the chat at night. */
function pushCheck(people: OncallFacts['people'], translate: Translate): Found {
  const withoutPush = people.filter(({ hasPush }) => !hasPush)
  if (people.length > 0 && withoutPush.length === 0) return result('pass', 'Pager', translate('pushPass'))

  const found = people.length === 0 ? translate('pagerNone') : translate('pushLacking', names(withoutPush))
  const next = `# people: [{ name: ${withoutPush[0]?.name ?? 'ana'}, ntfy: { url: … } }], ${translate('oncallPage')}`
  return result('warn', 'Pager', found, next)
}

function pagerCheck(pager: Exclude<OncallFacts['pager'], 'none'>, translate: Translate): Found {
  if (pager === 'unseen') return result('pass', 'Pager', translate('pagerUnseen'))
  if (pager === 'both-ways') return result('pass', 'Pager', translate('pagerPass'))
  return result('warn', 'Pager', translate('pagerOneWay'), `# oncall.pager.hookSecret, ${translate('oncallPage')}`)
}
