/** Types the catalogue's examples on a small site, follows what their cards suggest, and lists what does not fit the site. */
import type { Language } from '../../../src/core/language.ts'
import { forPeople, type Message } from '../../../src/core/message.ts'
import type { Tried } from '../../proof/scenario.ts'
import { SuggestionWalk, textsOf } from '../dead-ends.ts'
import { listSiteLines, namesByScenario, openSmallSite, type SiteName, smallSites } from './small-sites.ts'

/** A card has `words` only if its line asks about them. */
const unfitTopics = {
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

/** These cards are the same on every site, or repeat earlier lines. */
const referenceLine = /^(?:help |glossary|learn|doctor|audit)/

/**
 * This does not depend on the site: the harness's new host has no mail address.
 * The walk still reports it unless the refusal leads on to a change that is accepted.
 */
const refusalOnAnySite = /→ node prepare .*: install-missing$/

/** @param choose takes a sample of the lines */
export async function findSiteFaults(
  name: SiteName,
  language: Language,
  choose = (lines: string[]) => lines,
): Promise<Tried> {
  const { scenario } = smallSites[name]
  const names = namesByScenario[scenario]
  const harness = await openSmallSite(name)
  try {
    const walk = new SuggestionWalk(harness, language, { SIZE: '+1G', STORAGE: names.Storage!, NODES: names.NODES! })
    for (const line of choose(listSiteLines(name, harness.sim.cluster))) await walk.follow(line)

    const failures = [
      ...walk.faults,
      ...[...walk.refusedOffers].filter((offer) => !refusalOnAnySite.test(offer)),
      ...[...walk.cards].flatMap(([line, card]) => findUnfitTexts(line, card, unfitTopics[scenario])),
      ...harness.reported.map(String),
    ]
    return { points: walk.cards.size, failures: [...new Set(failures)] }
  } finally {
    await harness.close()
  }
}

function findUnfitTexts(line: string, card: Message, { words, askedBy }: { words: RegExp; askedBy: RegExp }): string[] {
  if (referenceLine.test(line) || askedBy.test(line)) return []

  const shown = forPeople(card)
  // The advice of `help` is its choice of commands. Their summaries and the topics are the same on every site.
  if (line === 'help')
    return shown.actions!.flatMap((button) => (words.test(button.line!) ? `help: ${button.line}` : []))

  const texts = [...textsOf(shown), ...(shown.actions ?? []).flatMap((action) => action.line ?? [])]
  return texts.filter((text) => words.test(text)).map((text) => `${line} says: ${text}`)
}
