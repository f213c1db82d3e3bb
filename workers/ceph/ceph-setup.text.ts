/** The texts of the `ceph-setup` worker. */
import { installErrors } from '../../src/cluster/hosts/packages/texts.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      check: 'Check nodes, disks and network',
      install: 'Install the packages',
      init: 'Create the configuration',
      monitor: 'Create the monitors',
      manager: 'Create the managers',
      wipe: 'Wipe the approved disks',
      osd: 'Create the OSDs',
      pool: 'Create the pool and its storage',
      verify: 'Check the storage on every node',
    },
    done: 'Ceph storage {storage} set up: {upCount} of {osdCount} OSDs up',
    strings: {
      reports: 'Ceph reports: {checks}. See `ceph status`.',
      installed: 'Ceph is installed on {nodes}. Repeating the command continues with what is missing.',
      unknown: 'It is unknown whether Ceph is installed on {nodes}: no answer.',
      created: 'Monitors: {monitorCount}. OSDs: {osdCount}.',
    },
    errors: installErrors.en,
  },
  es: {
    steps: {
      check: 'Revisar nodos, discos y red',
      install: 'Instalar los paquetes',
      init: 'Crear la configuración',
      monitor: 'Crear los monitores',
      manager: 'Crear los managers',
      wipe: 'Borrar los discos aprobados',
      osd: 'Crear los OSD',
      pool: 'Crear el pool y su almacenamiento',
      verify: 'Revisar el almacenamiento en cada nodo',
    },
    done: 'Almacenamiento Ceph {storage} instalado: {upCount} de {osdCount} OSD activos',
    strings: {
      reports: 'Ceph informa: {checks}. Mira `ceph status`.',
      installed: 'Ceph está instalado en {nodes}. Si repites el comando, continúa con lo que falta.',
      unknown: 'No se sabe si Ceph está instalado en {nodes}: no hay respuesta.',
      created: 'Monitores: {monitorCount}. OSD: {osdCount}.',
    },
    errors: installErrors.es,
  },
})
