/**
 * The `help` command. Without an argument, it shows a first page with buttons for common tasks. It can also explain a
 * group (`help vm`), a single command (`help vm create`) or how to schedule a change (`help at`).
 *
 * Replies are shortened to fit on a phone, and adding `all` shows the rest. The pages are built in src/dialog/help/.
 */
import { z } from 'zod'
import { glanceAtSite } from '../src/cluster/guests/site-advice.ts'
import { answer, defineCommand } from '../src/core/command.ts'
import { UserError } from '../src/core/errors.ts'
import { hasSecondNode } from '../src/core/evidence/second-node.ts'
import { any, type RoleScope, roles } from '../src/core/roles.ts'
import { arg } from '../src/core/values/args.ts'
import { parseChoice } from '../src/core/values/choice.ts'
import { aboutAt, aboutCommand } from '../src/dialog/help/about-command.ts'
import type { HelpContext, HelpLength } from '../src/dialog/help/context.ts'
import { aboutGroup, allCommands, type FirstStep, firstPage } from '../src/dialog/help/lists.ts'
import { withInvitation } from '../src/features/course/invitation.ts'
import { withNextStep } from '../src/features/drills/next-step/offer-step.ts'
import { tokenize } from '../src/syntax/parse.ts'
import { examples, phrases, text } from './help.text.ts'

/** Matches the English and Spanish names of the help topic on scheduling, such as `at`, `at:` or `later`. */
const atTopicPattern = /^(?:at|later|hora|a-las|m[aá]s tarde):?$/

// Each button runs `line`. If that only lists the choices for another command (`leadsTo`), the user must be allowed to
// run both.
const newVmStep: FirstStep = { label: 'newVm', line: 'vm create' }
const readingSteps: FirstStep[] = [
  { label: 'incidents', line: 'incident list' },
  { label: 'status', line: 'status' },
  { label: 'vms', line: 'vm list' },
  { label: 'whoami', line: 'whoami' },
  { label: 'glossary', line: 'glossary' },
  { label: 'language', line: 'language' },
]
/**
 * The buttons for a cluster's first page, which shows the first few that the user is allowed to use. Joining comes
 * third because the site's next step replaces that button, and is itself a join while the cluster needs another host.
 */
const clusterSteps: FirstStep[] = [
  newVmStep,
  { label: 'haGroups', line: 'ha groups' },
  { label: 'join', line: 'cluster info', leadsTo: 'cluster join' },
  ...readingSteps,
]
/** The buttons for a standalone host. They leave out everything that needs a second node. */
const loneHostSteps: FirstStep[] = [
  { label: 'container', line: 'ct create' },
  newVmStep,
  { label: 'backup', line: 'backup run' },
  ...readingSteps,
]

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({ command: arg.command().optional() }),
  positionals: ['command'],
  text,
  phrases,
  examples,
  async plan({ args, caller, cluster, channel, proxmox, translate, services, signal }) {
    const place: RoleScope = { cluster: cluster || any, channel }
    // For each role, find the pools in which the user has it, so that the pages can say what the user may run.
    const poolsByRole = await Promise.all(roles.map((role) => services.access.poolsOf(caller.identity, place, role)))
    const inPools = new Map(roles.map((role, i) => [role, poolsByRole[i]!]))

    const { language, role } = caller
    const context: HelpContext = {
      translate: translate as HelpContext['translate'],
      language,
      services,
      place,
      role,
      inPools,
    }

    if (args.command === undefined) {
      const maySeeCluster = cluster !== '' && role !== undefined
      const site = maySeeCluster ? await glanceAtSite(proxmox, signal) : undefined
      // A single host without guests is probably the start of a new cluster, so it gets the cluster's buttons.
      const isLoneHost = site !== undefined && !hasSecondNode(site.nodes) && site.guests.length > 0

      const page = withInvitation(firstPage(context, isLoneHost ? loneHostSteps : clusterSteps), services, language)
      // Add a button for the next step in setting up the site, if there is one.
      return answer(site ? await withNextStep(page, { proxmox, cluster, services, caller }) : page)
    }

    // Strip the slash command's prefix, so that `help /pve vm create` works too.
    const tokens = tokenize(args.command.replace(/^\/?(?:pve\s+)?/i, ''))
    const wantsAll = parseChoice(['all'], tokens.at(-1)?.text ?? '') !== undefined
    if (wantsAll) tokens.pop()
    if (tokens.length === 0) return answer(allCommands(context))
    const length: HelpLength = wantsAll ? 'whole' : 'short'

    // The topic is a group, scheduling or a single command, in that order.
    const topic = tokens.map(({ text }) => text.toLowerCase()).join(' ')
    const group = services.catalogue.groupNamed(topic)?.name
    if (group !== undefined) return answer(aboutGroup(group, length, context))

    if (atTopicPattern.test(topic)) return answer(aboutAt(context))

    const match = services.catalogue.findExact(tokens)
    if (!match) throw new UserError('unknown-command', { given: topic.slice(0, 80) })
    return answer(aboutCommand(match.entry, length, context))
  },
})
