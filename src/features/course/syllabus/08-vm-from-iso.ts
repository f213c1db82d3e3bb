import { parseConfig } from '../../../cluster/guests/config/parse.ts'
import type { Guest } from '../../../proxmox/port.ts'
import { checkDisksOn, checkRunning, chooseBestTry, listSharedStorages } from '../common-checks.ts'
import { type Finding, fillFinding, type Lesson, type LessonFacts } from '../lesson.ts'

const findings = {
  noVm: {
    en: 'There is no VM yet. Create one, as in step 2.',
    es: 'Todavía no hay ninguna VM. Crea una, como en el paso 2.',
  },
  noStorage: {
    en: 'No shared storage for VM disks is left. Start over with `/pve learn reset`.',
    es: 'No queda ningún almacenamiento compartido para discos de VM. Empieza de nuevo con `/pve aprender reiniciar`.',
  },
  tooSmall: {
    en: '{name} needs at least 2 cores and 4 GiB: `/pve vm set {vmid} cores:2 memory:4G`',
    es: '{name} necesita al menos 2 núcleos y 4 GiB: `/pve vm cambiar {vmid} cores:2 memory:4G`',
  },
  noIso: {
    en: '{name} has no ISO image in its drive: `/pve vm cdrom {vmid} debian-12.iso`',
    es: '{name} no tiene una imagen ISO en su unidad: `/pve vm cdrom {vmid} debian-12.iso`',
  },
}

export const vmFromIso: Lesson = {
  id: 'vm-from-iso',
  title: { en: 'A VM from an ISO image', es: 'Una VM desde una imagen ISO' },
  start: { scenario: 'cluster', steps: [] },
  terms: ['ISO image', 'core', 'memory', 'VMID', 'console'],
  rightAnswer: 'a',
  async check(facts): Promise<Finding[]> {
    if (listSharedStorages(facts).length === 0) return [findings.noStorage]
    const vms = facts.guests.filter(({ kind, template }) => kind === 'qemu' && !template)
    return chooseBestTry(await Promise.all(vms.map((vm) => checkVm(facts, vm))), findings.noVm)
  },
  text: {
    en: {
      title: 'A VM from an ISO image',
      explanation: [
        'Creating a VM is like ordering a computer: you choose its processor cores, its memory and its disk. Proxmox gives it a number, the VMID.',
        'The new disk is empty. An ISO image is the installation disc of an operating system, as a file. It goes into the virtual CD drive, and the VM starts from it.',
        'From now on your cluster has two shared storages: NASAccess holds the ISO images, and the disk array, called Storage, holds the disks.',
      ],
      goal: 'a VM runs with at least 2 cores, 4 GiB of memory, its disk on shared storage and an ISO image in its drive.',
      steps: [
        'See which installers there are: `/pve storage contents NASAccess content:iso`',
        'Create the VM, with any name: `/pve vm create shop iso:debian-12.iso cores:2 memory:4G disk:32G storage:Storage`',
        'Start it.',
      ],
      hints: [
        'A new VM is stopped. `/pve vm list` shows its name and state.',
        'If you called it shop, type `/pve vm start shop`.',
      ],
      question: 'On a real cluster, what would the screen of this VM show now?',
      answers: {
        a: {
          text: 'The installer of the operating system.',
          feedback:
            'You would follow it in the console of Proxmox, and then eject the ISO image. The next lesson shows a faster way.',
        },
        b: { text: 'A system that is ready to use.', feedback: 'Its disk is still empty. What did it start from?' },
        c: {
          text: 'The same as the screen of its node.',
          feedback: 'A VM is a separate computer, with its own screen and its own system.',
        },
      },
    },
    es: {
      title: 'Una VM desde una imagen ISO',
      explanation: [
        'Crear una VM es como encargar una computadora: eliges sus núcleos de procesador (cores), su memoria (memory) y su disco (disk). Proxmox le asigna un número, el VMID.',
        'El disco nuevo está vacío. Una imagen ISO es el disco de instalación de un sistema operativo, como archivo. Se coloca en la unidad de CD virtual y la VM arranca desde ahí.',
        'Desde ahora tu clúster tiene dos almacenamientos compartidos: NASAccess guarda las imágenes ISO, y el arreglo de discos, llamado Storage, guarda los discos.',
      ],
      goal: 'que funcione una VM con al menos 2 núcleos, 4 GiB de memoria, su disco en almacenamiento compartido y una imagen ISO en su unidad.',
      steps: [
        'Mira qué instaladores hay: `/pve almacenamiento contenido NASAccess content:iso`',
        'Crea la VM, con el nombre que quieras: `/pve vm crear tienda iso:debian-12.iso cores:2 memory:4G disk:32G storage:Storage`',
        'Iníciala.',
      ],
      hints: [
        'Una VM nueva está detenida. `/pve vm listar` muestra su nombre y su estado.',
        'Si la llamaste tienda, escribe `/pve vm iniciar tienda`.',
      ],
      question: 'En un clúster real, ¿qué mostraría ahora la pantalla de esta VM?',
      answers: {
        a: {
          text: 'El instalador del sistema operativo.',
          feedback:
            'Lo seguirías en la consola de Proxmox y después expulsarías la imagen ISO. La próxima lección muestra un camino más rápido.',
        },
        b: { text: 'Un sistema listo para usar.', feedback: 'Su disco sigue vacío. ¿Desde dónde arrancó?' },
        c: {
          text: 'Lo mismo que la pantalla de su nodo.',
          feedback: 'Una VM es una computadora aparte, con su propia pantalla y su propio sistema.',
        },
      },
    },
  },
}

async function checkVm(facts: LessonFacts, vm: Guest): Promise<Finding[]> {
  if (!facts.onlineNodes.includes(vm.node)) return checkRunning(facts, vm)
  const config = await facts.proxmox.guestConfig(vm, { signal: facts.signal })
  const { cores, sockets, memoryMiB, cdroms } = parseConfig(config)
  const values = { name: vm.name, vmid: vm.vmid }
  const missing = checkDisksOn(vm, config, listSharedStorages(facts))
  if (Number(cores) * sockets < 2 || memoryMiB < 4096) missing.push(fillFinding(findings.tooSmall, values))
  if (!cdroms.some(({ storage }) => storage !== undefined)) missing.push(fillFinding(findings.noIso, values))
  return [...missing, ...checkRunning(facts, vm)]
}
