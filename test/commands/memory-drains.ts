import type { DrainedNode, Drains } from '../../src/hosts/drains.ts'

/** The drained nodes of one cluster, for tests that run without Redis. */
export class MemoryDrains implements Drains {
  readonly #byNode = new Map<string, DrainedNode>()

  async list() {
    return [...this.#byNode.values()]
  }
  async save(_: string, drain: DrainedNode) {
    this.#byNode.set(drain.node, drain)
  }
  async delete(_: string, node: string) {
    this.#byNode.delete(node)
  }
}
