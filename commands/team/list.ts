/**
 * The `team list` command, which shows who has which role, starting with the highest. It covers both the roles in
 * quorum.yaml and those granted in the chat.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { type Grant, isUnlimited, roles } from '../../src/core/roles.ts'
import { examples, phrases, text } from './list.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'reads',
  scope: 'installation',
  args: z.object({}),
  text,
  phrases,
  examples,
  plan({ translate, strings, services: { access, team } }) {
    const describeRole = (grant: Grant): string => {
      const { role, clusters = [], channels = [], pools = [] } = grant
      const places = [...clusters, ...channels, ...pools.map((pool) => `pool ${pool}`)].join(', ')
      return isUnlimited(grant) ? role : translate('limited', { role, places })
    }
    const describeAccounts = (who: string): string => {
      const person = access.people.find(({ name }) => name === who)
      if (person) return person.ids.join(', ')
      // An identity that contains `:*`, `:group:` or `:role:` stands for several accounts.
      return /:(?:\*|group:|role:)/.test(who) ? translate('group') : who
    }

    const grants = access.grants.toSorted((a, b) => roles.indexOf(b.role) - roles.indexOf(a.role))
    const rows = grants.flatMap((grant) => {
      const source = grant.setBy === undefined ? 'quorum.yaml' : access.nameOf(grant.setBy)
      return grant.who.map((who) => [access.nameOf(who), describeRole(grant), describeAccounts(who), source])
    })

    // Also list the known people who have no role of their own.
    const listedNames = new Set(rows.map(([name]) => name))
    for (const person of access.people.filter(({ name }) => !listedNames.has(name))) {
      const [member] = team.membersOf(person)
      const source = member ? access.nameOf(member.by) : 'quorum.yaml'
      rows.push([person.name, translate('noRole'), person.ids.join(', '), source])
    }

    const columns = [translate('person'), strings.labels.role, translate('accounts'), translate('source')]
    return answer({ title: translate('title'), text: translate('howToAdd'), table: { columns, rows } })
  },
})
