/**
 * Two scenarios of `npm run proof` that type the examples of every command: one on small installations of one or two
 * nodes, and one on a cluster that responds slowly. commands/sites/catalogue.proof.test.ts tries a sample.
 */
import type { Language } from '../../../src/core/language.ts'
import { exampleLines } from '../../commands/dead-ends.ts'
import { findSiteFaults } from '../../commands/sites/site-faults.ts'
import { compareSlowVerdicts } from '../../commands/sites/slow-verdicts.ts'
import { type SiteName, smallSites } from '../../commands/sites/small-sites.ts'
import type { Scenario } from '../scenario.ts'

export const sites: Scenario = {
  name: 'sites',
  what: 'Every example and suggestion is typed on one or two nodes',
  cases: async ({ short }) => (short ? [] : Object.keys(smallSites).flatMap((site) => [`${site}/en`, `${site}/es`])),
  run(name) {
    const [site, language] = name.split('/') as [SiteName, Language]
    return findSiteFaults(site, language)
  },
}

/** The names of the `slow-cluster` cases. The examples are divided evenly among them. */
const parts = ['1', '2', '3', '4']

export const slowCluster: Scenario = {
  name: 'slow-cluster',
  what: 'Every example is typed while each answer takes 3 s',
  isIdle: true,
  cases: async ({ short }) => (short ? [] : parts),
  run: (part) => compareSlowVerdicts(exampleLines.filter((_, i) => parts[i % parts.length] === part)),
}
