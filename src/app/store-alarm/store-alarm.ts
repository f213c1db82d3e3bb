/**
 * Raises an alarm when Redis stops accepting writes. All other messages go through Redis, so Quorum would otherwise
 * just go silent, and users would assume that all is well.
 *
 * Every bot and worker tries a write every two seconds, and sends the alarm through the channels that it has the
 * secrets for. The work is split between three classes: `StoreOutage` decides what to announce, `AlarmMemory` knows who
 * is on call, and `Announcer` delivers the notices.
 *
 * The alarm only sends messages and never changes a cluster. Without the record of writes that we keep in Redis, a
 * change in Proxmox could be sent twice and couldn't be undone.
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
  /** Whether `loadStore` has succeeded. Until then we don't touch the data, which may use another key or format. */
  #isStoreLoaded = false

  constructor(runtime: Runtime, options: AlarmOptions) {
    const { role, environment, listDeliveries } = options
    // Don't save anything for `quorum lab`, which always starts with an empty store.
    const path = runtime.labTime ? undefined : join(environment.dataDir, `alarm-${runtime.prefix}-${role}.json`)

    this.#runtime = runtime
    this.#options = options
    this.#power = openPower(runtime)
    this.#memory = new AlarmMemory(runtime, { role, path })
    this.#announcer = new Announcer(runtime, this.#memory, listDeliveries)
    // Saved open alerts mean that we restarted during an announced outage, whose end still has to be announced.
    if (this.#memory.alerts.length > 0) this.#outage.state = 'announced'
  }

  get outageState(): StoreOutage['state'] {
    return this.#outage.state
  }

  /**
   * Starts probing, and then waits until the data in Redis can be loaded. Probing comes first so that an outage is
   * announced even if we start in the middle of it.
   *
   * @throws StoreRefused if the store can't be used. The runtime is closed first.
   */
  async startAndLoadStore(): Promise<void> {
    const { signal } = this.#stopping
    // Delay the first probe, because the connection is still being opened.
    this.#runtime.loops.start({ name: 'store-alarm', intervalMs: probeIntervalMs, startDelayMs: probeIntervalMs }, () =>
      this.#check(),
    )

    while (!this.#isStoreLoaded) {
      try {
        await loadStore(this.#runtime, this.#options)
        this.#isStoreLoaded = true
      } catch (error) {
        // Retry if Redis is rejecting writes. Any other error is fatal.
        if (!findWriteRefusal(String(error))) {
          this.stop()
          await this.#runtime.close()
          throw error
        }
        await pause(probeIntervalMs, signal)
      }
    }

    await waitUntilConnected(this.#runtime.requestRedis)
    await this.#refreshMemory()
  }

  async waitUntilWritable(): Promise<void> {
    const { requestRedis, prefix } = this.#runtime
    while ((await probeWrite(requestRedis, prefix)) !== 'writable') await pause(probeIntervalMs, this.#stopping.signal)
  }

  stop(): void {
    this.#stopping.abort()
    this.#announcer.stop()
  }

  /** Probes Redis once, and announces whatever has changed. */
  async #check(): Promise<void> {
    const { requestRedis, prefix, config } = this.#runtime
    const result = await probeWrite(requestRedis, prefix)
    const notices = this.#outage.takeProbe(result, steadyNow() - this.#probedAtMs)
    this.#probedAtMs = steadyNow()

    // While Redis is failing, also read each cluster's UPS so that we can warn about a power cut.
    if (result !== 'writable') {
      const upsNotices = config.clusters.map(async (cluster) =>
        this.#outage.takeUps(cluster.name, await this.#power.readRawUps(cluster.name)),
      )
      notices.push(...(await Promise.all(upsNotices)).flat())
    }
    if (this.#stopping.signal.aborted) return

    for (const notice of notices) {
      this.#announcer.announce(notice)
      if (notice.kind === 'stores-again') this.#memory.endOutage()
    }
    if (result === 'writable' && this.#isStoreLoaded) await this.#refreshMemory()
  }

  /** Refreshes the data that we will need during an outage. If that fails, the previous data is kept. */
  async #refreshMemory(): Promise<void> {
    const why = 'what was read before stays in place, and the next probe shows the fault'
    // Keep the outage's ID until its end has been announced.
    if (this.#outage.state !== 'announced') await bestEffort(this.#memory.agreeWithOthers(), why)
    await bestEffort(this.#memory.readPeople(), why)
  }
}
