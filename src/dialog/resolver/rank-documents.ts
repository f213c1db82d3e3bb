/**
 * Ranks short lists of terms by BM25+, which favours those that share rare terms with a query.
 *
 * It ranks as MiniSearch does. That library also indexes prefixes, which nothing here needs and the first sentence would wait for.
 */

/** How soon a repeated term stops counting, how much length counts against a document, and the least that a term counts. */
const bm25 = { saturation: 1.2, lengthWeight: 0.7, floor: 0.5 }

export interface RankedDocument {
  /** Its position among the documents. */
  id: number
  /** How many terms of the query it has. */
  matchCount: number
  score: number
}

export class Documents {
  readonly #lengths: number[]
  readonly #averageLength: number
  /** A document is listed once for each time that it has the term. */
  readonly #idsByTerm = new Map<string, number[]>()

  constructor(documents: readonly (readonly string[])[]) {
    this.#lengths = documents.map((terms, id) => this.#add(terms, id))
    this.#averageLength = this.#lengths.reduce((sum, length) => sum + length, 0) / documents.length
  }

  /** The documents with any term of the query, the best first. */
  rank(query: readonly string[]): RankedDocument[] {
    const found = new Map<number, RankedDocument>()

    for (const term of new Set(query)) {
      const counts = new Map<number, number>()
      for (const id of this.#idsByTerm.get(term) ?? []) counts.set(id, (counts.get(id) ?? 0) + 1)

      const rarity = Math.log(1 + (this.#lengths.length - counts.size + 0.5) / (counts.size + 0.5))
      counts.forEach((count, id) => {
        const document = found.get(id) ?? { id, matchCount: 0, score: 0 }
        document.matchCount += 1
        document.score += rarity * this.#weigh(count, id)
        found.set(id, document)
      })
    }

    return [...found.values()].sort((a, b) => b.score * b.matchCount - a.score * a.matchCount)
  }

  /** Returns the number of different terms. */
  #add(terms: readonly string[], id: number): number {
    let length = 0
    for (const term of terms) {
      const ids = this.#idsByTerm.get(term)
      if (ids?.at(-1) !== id) length += 1
      if (ids) ids.push(id)
      else this.#idsByTerm.set(term, [id])
    }
    return Math.max(1, length)
  }

  #weigh(count: number, id: number): number {
    const { saturation, lengthWeight, floor } = bm25
    const length = 1 - lengthWeight + (lengthWeight * this.#lengths[id]!) / this.#averageLength
    return floor + (count * (saturation + 1)) / (count + saturation * length)
  }
}
