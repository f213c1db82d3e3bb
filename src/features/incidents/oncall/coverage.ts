/**
 * Describes who is on call for each cluster, for the `oncall` commands. All clusters share one rotation, but a person
 * only covers those whose incidents they can acknowledge. For the others, the next person is on call.
 */
import { createErrorFactory } from '../../../core/errors.ts'
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import type { Services } from '../../../core/services.ts'
import { isResponder, listAccounts, listResponders } from './responders.ts'

const texts = defineTexts({
  en: {
    notCovered: '{person} cannot acknowledge the incidents of {clusters}, and gets no alerts about them.',
    nobody: 'nobody',
  },
  es: {
    notCovered: '{person} no puede reconocer los incidentes de {clusters}, y no recibe sus alertas.',
    nobody: 'nadie',
  },
})

/** The errors of `requireCoverage`, for the calling command to declare. */
export const coverageErrors = defineTexts({
  en: {
    'cannot-respond': {
      says: '{name} cannot be on call: that needs the role operator for a whole cluster, in one of its channels.',
      hint: 'team add {account} operator',
    },
  },
  es: {
    'cannot-respond':
      '{name} no puede estar de guardia: eso requiere el rol operator para un clúster entero, en uno de sus canales.',
  },
})

const coverageError = createErrorFactory(coverageErrors.en)

/** The people whom a cluster's incidents alert, starting with the one on call. */
export interface AlertChain {
  cluster: string
  people: string[]
}

/** Returns the chain of each cluster, given the rotation in escalation order. */
export function listChains(
  order: readonly string[],
  clusters: readonly string[],
  services: Services,
): Promise<AlertChain[]> {
  return Promise.all(
    clusters.map(async (cluster) => {
      const responders = await listResponders(order, cluster, services)
      return { cluster, people: responders.map(({ person }) => person) }
    }),
  )
}

/** Returns who is on call: `ana` if it is the same for all clusters, or else `ana (main), luis (annex)`. */
export const describeOnCall = (chains: readonly AlertChain[], language: Language): string =>
  describeByCluster(chains, ([first]) => first, language).join(', ')

/** Returns the order of alerts, such as `ana → luis`, with one line for each order if the clusters differ. */
export const describeChains = (chains: readonly AlertChain[], language: Language): string =>
  describeByCluster(chains, (people) => people.join(' → '), language).join('\n')

/** Describes each chain, and adds the names of the clusters unless all descriptions are the same. */
function describeByCluster(
  chains: readonly AlertChain[],
  describe: (people: readonly string[]) => string | undefined,
  language: Language,
): string[] {
  const clustersByText = new Map<string, string[]>()
  for (const { cluster, people } of chains) {
    const text = describe(people) || texts[language].nobody
    clustersByText.set(text, [...(clustersByText.get(text) ?? []), cluster])
  }

  if (clustersByText.size === 1) return [...clustersByText.keys()]
  return [...clustersByText].map(([text, clusters]) => `${text} (${clusters.join(', ')})`)
}

/** Returns a sentence for each of `people` who is missing from some of the chains. */
export function describeUncovered(
  people: readonly string[],
  chains: readonly AlertChain[],
  language: Language,
): string[] {
  return people.flatMap((person) => {
    const clusters = chains.filter((chain) => !chain.people.includes(person)).map(({ cluster }) => cluster)
    if (clusters.length === 0) return []
    return [interpolate(texts[language].notCovered, { person, clusters: clusters.join(', ') })]
  })
}

/**
 * Throws unless the person can respond to the incidents of at least one cluster.
 * @throws UserError `cannot-respond`
 */
export async function requireCoverage(person: string, services: Services): Promise<void> {
  const verdicts = await Promise.all(services.clusterNames.map((cluster) => isResponder(person, cluster, services)))
  if (verdicts.includes(true)) return

  const [account = person] = listAccounts(person, services)
  throw coverageError('cannot-respond', { name: person, account })
}
