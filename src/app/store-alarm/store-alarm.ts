/**
 * Tells people when Redis takes no writes. Every other message goes through Redis, so Quorum would fall silent, which looks
 * like good news. Each bot and worker probes Redis and uses the ways for which it has the secrets. The alarm only speaks:
 * without a journal, a change in Proxmox could be sent twice, and could not be put back.
 */
import { join } from 'node:path'
import { bestEffort } from '../../core/observed.ts'
import { pause } from '../../core/pause.ts'
import { steadyNow } from '../../core/time.ts'
import { waitUntilConnected } from '../../engine/store/redis.ts'
import { findWriteRefusal, probeWrite } from '../../engine/store/write-probe.ts'
import type { Power } from '../../features/power/power.ts'
import { openPower } from '../features/power/power.ts'
import { loadStore, type Runtime, type RuntimeOptions } from '../runtime.ts'
import { Announcer, type ListDeliveries } from './announcer.ts'
import { AlarmMemory } from './memory.ts'
import { StoreOutage } from './store-outage.ts'

const probeIntervalMs = 2000

interface AlarmOptions extends RuntimeOptions {
  role: 'bot' | 'worker'
  listDeliveries: ListDeliveries
}

export class StoreAlarm {
  readonly #runtime: Runtime
  readonly #options: AlarmOptions
  readonly #memory: AlarmMemory
  readonly #announcer: Announcer
  readonly #power: Power
  readonly #outage = new StoreOutage()
  readonly #stopping = new AbortController()
  #probedAtMs = steadyNow()
  /** Until then the data may belong to another key or format, and is left alone. */
  #isStoreLoaded = false

  constructor(runtime: Runtime, options: AlarmOptions) {
    const { role, environment, listDeliveries } = options
    // Each lab begins with an empty store.
    const path = runtime.labTime ? undefined : join(environment.dataDir, `alarm-${runtime.prefix}-${role}.json`)

    this.#runtime = runtime
    this.#options = options
    this.#power = openPower(runtime)
    this.#memory = new AlarmMemory(runtime, { role, path })
    this.#announcer = new Announcer(runtime, this.#memory, listDeliveries)
    if (this.#memory.alerts.length > 0) this.#outage.state = 'announced'
  }

  get outageState(): StoreOutage['state'] {
    return this.#outage.state
  }

  /**
   * Starts to probe, and then waits for Redis, so that a start during an outage is announced too.
   * @throws StoreRefused, after it has closed the runtime
   */
  async startAndLoadStore(): Promise<void> {
    const { signal } = this.#stopping
    // The first probe waits, since the connection is still being opened.
    this.#runtime.loops.start({ name: 'store-alarm', intervalMs: probeIntervalMs, startDelayMs: probeIntervalMs }, () =>
      this.#check(),
    )

    while (!this.#isStoreLoaded) {
      try {
        await loadStore(this.#runtime, this.#options)
        this.#isStoreLoaded = true
      } catch (error) {
        if (!findWriteRefusal(String(error))) {
          this.stop()
          await this.#runtime.close()
          throw error
        }
        await pause(probeIntervalMs, signal)
      }
    }

    await waitUntilConnected(this.#runtime.requestRedis)
    await this.#remember()
  }

  async waitUntilWritable(): Promise<void> {
    const { requestRedis, prefix } = this.#runtime
    while ((await probeWrite(requestRedis, prefix)) !== 'writable') await pause(probeIntervalMs, this.#stopping.signal)
  }

  stop(): void {
    this.#stopping.abort()
    this.#announcer.stop()
  }

  async #check(): Promise<void> {
    const { requestRedis, prefix, config } = this.#runtime
    const result = await probeWrite(requestRedis, prefix)
    const notices = this.#outage.takeProbe(result, steadyNow() - this.#probedAtMs)
    this.#probedAtMs = steadyNow()

    if (result !== 'writable') {
      const ofClusters = config.clusters.map(async (cluster) =>
        this.#outage.takeUps(cluster.name, await this.#power.readRawUps(cluster.name)),
      )
      notices.push(...(await Promise.all(ofClusters)).flat())
    }
    if (this.#stopping.signal.aborted) return

    for (const notice of notices) {
      this.#announcer.announce(notice)
      if (notice.kind === 'stores-again') this.#memory.endOutage()
    }
    if (result === 'writable' && this.#isStoreLoaded) await this.#remember()
  }

  async #remember(): Promise<void> {
    const why = 'what was read before stays in place, and the next probe shows the fault'
    // An outage keeps its id until its end is announced.
    if (this.#outage.state !== 'announced') await bestEffort(this.#memory.agreeWithOthers(), why)
    await bestEffort(this.#memory.readPeople(), why)
  }
}
