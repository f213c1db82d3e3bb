/**
 * Checks that the bot gives sensible advice on a small site, meaning a single host or a pair of nodes.
 *
 * We send the example of every command and follow the commands that the replies suggest. Besides dead ends, we report
 * advice that doesn't apply to the site, such as talk of quorum on a single host.
 */
import type { Language } from '../../../src/core/language.ts'
import type { Message } from '../../../src/core/message.ts'
import type { Tried } from '../../proof/scenario.ts'
import { SuggestionWalk, textsOf } from '../dead-ends.ts'
import { listSiteLines, namesByScenario, openSmallSite, type SiteName, smallSites } from './small-sites.ts'

/** Topics that don't apply to each kind of site. A reply may only match `words` if the command matches `askedBy`. */
const irrelevantTopics = {
  single: {
    words:
      /(?:no|has|loses?|cost|keeps?|without|lost|check) quorum|quorate|quórum|\bvot[eo]s?\b|fenc|failover|(?<!VM\.)migra|drain|drill|simulacro|\br[eé]plicas?\b|shared storage|not shared|\bha (?:add|group create|prefer)/i,
    askedBy:
      /^(?:ha (?!status|rules|groups)|drill|quorum|cluster (?:create|info)|blueprint)|migrate|replicate|drain|rescue/,
  },
  pair: {
    words: /ceph (?:plan|setup)|shared storage|almacenamiento compartido/i,
    askedBy: /^(?:ceph (?!status)|blueprint)/,
  },
}

/** Commands that we don't check, because their replies are the same on every site or repeat earlier commands. */
const referenceLine = /^(?:help |glossary|learn|doctor|audit)/

/**
 * A rejected suggestion that has nothing to do with the site: the harness's new host has no email address. The walk
 * still reports it as a fault if it is a dead end.
 */
const refusalOnAnySite = /→ node prepare .*: install-missing$/

/**
 * Runs the check on one site. Returns the number of commands sent and the failures.
 * @param choose selects a sample of the example commands
 */
export async function findSiteFaults(
  name: SiteName,
  language: Language,
  choose = async (lines: string[]) => lines,
): Promise<Tried> {
  const { scenario } = smallSites[name]
  const names = namesByScenario[scenario]
  const harness = await openSmallSite(name)
  try {
    const walk = new SuggestionWalk(harness, language, { SIZE: '+1G', STORAGE: names.Storage!, NODES: names.NODES! })
    for (const line of await choose(listSiteLines(name, harness.sim.cluster))) await walk.follow(line)

    const failures = [
      ...walk.faults,
      ...[...walk.refusedOffers].filter((offer) => !refusalOnAnySite.test(offer)),
      ...[...walk.cards].flatMap(([line, card]) => findIrrelevantTexts(line, card, irrelevantTopics[scenario])),
      ...harness.reported.map(String),
    ]
    return { points: walk.cards.size, failures: [...new Set(failures)] }
  } finally {
    await harness.close()
  }
}

function findIrrelevantTexts(
  line: string,
  card: Message,
  { words, askedBy }: { words: RegExp; askedBy: RegExp },
): string[] {
  if (referenceLine.test(line) || askedBy.test(line)) return []
  // Earlier examples may have created HA groups. Their owner has asked for HA, so the list may offer to fill them.
  if (line === 'ha rules' && card.table) return []

  // For `help`, only check which commands it offers. Their summaries and the topics are the same on every site.
  if (line === 'help')
    return card.actions!.flatMap((button) => (words.test(button.line!) ? `help: ${button.line}` : []))

  const texts = [...textsOf(card), ...(card.actions ?? []).flatMap((action) => action.line ?? [])]
  return texts.filter((text) => words.test(text)).map((text) => `${line} says: ${text}`)
}
