/** COMMAND DOCS entries for the geo commands. */
import type { ArgumentDoc, DocsOf } from '../../engine/command-doc.ts';
import type { geoRows } from './rows.ts';

const units: readonly ArgumentDoc[] = [
  { name: 'm', type: 'pure-token', token: 'M' },
  { name: 'km', type: 'pure-token', token: 'KM' },
  { name: 'ft', type: 'pure-token', token: 'FT' },
  { name: 'mi', type: 'pure-token', token: 'MI' },
];

const polygon = {
  name: 'polygon',
  type: 'block',
  since: '9.0.0',
  arguments: [
    { name: 'num-vertices', type: 'integer', token: 'BYPOLYGON' },
    {
      name: 'vertices',
      type: 'block',
      multiple: true,
      arguments: [
        { name: 'longitude', type: 'double' },
        { name: 'latitude', type: 'double' },
      ],
    },
  ],
} as const;

export const geoDocs: DocsOf<typeof geoRows> = {
  geoadd: {
    summary: 'Add members to a geospatial index, or update their positions',
    complexity: 'O(log(N)) per member, N = size of the index',
    history: [['6.2.0', 'options CH, NX and XX']],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      {
        name: 'condition',
        type: 'oneof',
        since: '6.2.0',
        optional: true,
        arguments: [
          { name: 'nx', type: 'pure-token', token: 'NX' },
          { name: 'xx', type: 'pure-token', token: 'XX' },
        ],
      },
      { name: 'change', type: 'pure-token', token: 'CH', since: '6.2.0', optional: true },
      {
        name: 'data',
        type: 'block',
        multiple: true,
        arguments: [
          { name: 'longitude', type: 'double' },
          { name: 'latitude', type: 'double' },
          { name: 'member', type: 'string' },
        ],
      },
    ],
  },
  geodist: {
    summary: 'Return the distance between two members',
    complexity: 'O(1)',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'member1', type: 'string' },
      { name: 'member2', type: 'string' },
      { name: 'unit', type: 'oneof', optional: true, arguments: units },
    ],
  },
  geohash: {
    summary: 'Return the standard geohash strings of members',
    complexity: 'O(1) per member',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'member', type: 'string', optional: true, multiple: true },
    ],
  },
  geopos: {
    summary: 'Return the longitude and latitude of members',
    complexity: 'O(1) per member',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'member', type: 'string', optional: true, multiple: true },
    ],
  },
  georadius: {
    summary: 'Find the members within a radius of a point, and optionally store the result',
    complexity: 'O(N+log(M)), N = members near the circle, M = all members',
    history: [
      ['6.2.0', 'option ANY'],
      ['7.0.0', 'units in upper case'],
    ],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'longitude', type: 'double' },
      { name: 'latitude', type: 'double' },
      { name: 'radius', type: 'double' },
      { name: 'unit', type: 'oneof', arguments: units },
      { name: 'withcoord', type: 'pure-token', token: 'WITHCOORD', optional: true },
      { name: 'withdist', type: 'pure-token', token: 'WITHDIST', optional: true },
      { name: 'withhash', type: 'pure-token', token: 'WITHHASH', optional: true },
      {
        name: 'count-block',
        type: 'block',
        optional: true,
        arguments: [
          { name: 'count', type: 'integer', token: 'COUNT' },
          { name: 'any', type: 'pure-token', token: 'ANY', since: '6.2.0', optional: true },
        ],
      },
      {
        name: 'order',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'asc', type: 'pure-token', token: 'ASC' },
          { name: 'desc', type: 'pure-token', token: 'DESC' },
        ],
      },
      {
        name: 'store',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'storekey', type: 'key', display: 'key', keySpec: 1, token: 'STORE' },
          { name: 'storedistkey', type: 'key', display: 'key', keySpec: 2, token: 'STOREDIST' },
        ],
      },
    ],
  },
  georadius_ro: {
    summary: 'Find members within a radius of a point',
    complexity: 'O(N+log(M)), N = members near the circle, M = all members',
    history: [['6.2.0', 'option ANY']],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'longitude', type: 'double' },
      { name: 'latitude', type: 'double' },
      { name: 'radius', type: 'double' },
      { name: 'unit', type: 'oneof', arguments: units },
      { name: 'withcoord', type: 'pure-token', token: 'WITHCOORD', optional: true },
      { name: 'withdist', type: 'pure-token', token: 'WITHDIST', optional: true },
      { name: 'withhash', type: 'pure-token', token: 'WITHHASH', optional: true },
      {
        name: 'count-block',
        type: 'block',
        optional: true,
        arguments: [
          { name: 'count', type: 'integer', token: 'COUNT' },
          { name: 'any', type: 'pure-token', token: 'ANY', since: '6.2.0', optional: true },
        ],
      },
      {
        name: 'order',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'asc', type: 'pure-token', token: 'ASC' },
          { name: 'desc', type: 'pure-token', token: 'DESC' },
        ],
      },
    ],
  },
  georadiusbymember: {
    summary: 'Find the members within a radius of another member, and optionally store the result',
    complexity: 'O(N+log(M)), N = members near the circle, M = all members',
    history: [['7.0.0', 'units in upper case']],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'member', type: 'string' },
      { name: 'radius', type: 'double' },
      { name: 'unit', type: 'oneof', arguments: units },
      { name: 'withcoord', type: 'pure-token', token: 'WITHCOORD', optional: true },
      { name: 'withdist', type: 'pure-token', token: 'WITHDIST', optional: true },
      { name: 'withhash', type: 'pure-token', token: 'WITHHASH', optional: true },
      {
        name: 'count-block',
        type: 'block',
        optional: true,
        arguments: [
          { name: 'count', type: 'integer', token: 'COUNT' },
          { name: 'any', type: 'pure-token', token: 'ANY', optional: true },
        ],
      },
      {
        name: 'order',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'asc', type: 'pure-token', token: 'ASC' },
          { name: 'desc', type: 'pure-token', token: 'DESC' },
        ],
      },
      {
        name: 'store',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'storekey', type: 'key', display: 'key', keySpec: 1, token: 'STORE' },
          { name: 'storedistkey', type: 'key', display: 'key', keySpec: 2, token: 'STOREDIST' },
        ],
      },
    ],
  },
  georadiusbymember_ro: {
    summary: 'Find members within a radius of another member',
    complexity: 'O(N+log(M)), N = members near the circle, M = all members',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'member', type: 'string' },
      { name: 'radius', type: 'double' },
      { name: 'unit', type: 'oneof', arguments: units },
      { name: 'withcoord', type: 'pure-token', token: 'WITHCOORD', optional: true },
      { name: 'withdist', type: 'pure-token', token: 'WITHDIST', optional: true },
      { name: 'withhash', type: 'pure-token', token: 'WITHHASH', optional: true },
      {
        name: 'count-block',
        type: 'block',
        optional: true,
        arguments: [
          { name: 'count', type: 'integer', token: 'COUNT' },
          { name: 'any', type: 'pure-token', token: 'ANY', optional: true },
        ],
      },
      {
        name: 'order',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'asc', type: 'pure-token', token: 'ASC' },
          { name: 'desc', type: 'pure-token', token: 'DESC' },
        ],
      },
    ],
  },
  geosearch: {
    summary: 'Find the members within a circle, a box or a polygon',
    complexity: 'O(N+log(M)), N = members near the shape, M = all members',
    history: [
      ['7.0.0', 'units in upper case'],
      ['9.0.0', 'option BYPOLYGON'],
    ],
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      {
        name: 'from',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'member', type: 'string', token: 'FROMMEMBER' },
          {
            name: 'fromlonlat',
            type: 'block',
            token: 'FROMLONLAT',
            arguments: [
              { name: 'longitude', type: 'double' },
              { name: 'latitude', type: 'double' },
            ],
          },
        ],
      },
      {
        name: 'by',
        type: 'oneof',
        arguments: [
          {
            name: 'circle',
            type: 'block',
            arguments: [
              { name: 'radius', type: 'double', token: 'BYRADIUS' },
              { name: 'unit', type: 'oneof', arguments: units },
            ],
          },
          {
            name: 'box',
            type: 'block',
            arguments: [
              { name: 'width', type: 'double', token: 'BYBOX' },
              { name: 'height', type: 'double' },
              { name: 'unit', type: 'oneof', arguments: units },
            ],
          },
          polygon,
        ],
      },
      {
        name: 'order',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'asc', type: 'pure-token', token: 'ASC' },
          { name: 'desc', type: 'pure-token', token: 'DESC' },
        ],
      },
      {
        name: 'count-block',
        type: 'block',
        optional: true,
        arguments: [
          { name: 'count', type: 'integer', token: 'COUNT' },
          { name: 'any', type: 'pure-token', token: 'ANY', optional: true },
        ],
      },
      { name: 'withcoord', type: 'pure-token', token: 'WITHCOORD', optional: true },
      { name: 'withdist', type: 'pure-token', token: 'WITHDIST', optional: true },
      { name: 'withhash', type: 'pure-token', token: 'WITHHASH', optional: true },
    ],
  },
  geosearchstore: {
    summary: 'Find the members within a circle, a box or a polygon, and store the result',
    complexity: 'O(N+log(M)), N = members near the shape, M = all members',
    history: [
      ['7.0.0', 'units in upper case'],
      ['9.0.0', 'option BYPOLYGON'],
    ],
    arguments: [
      { name: 'destination', type: 'key', keySpec: 0 },
      { name: 'source', type: 'key', keySpec: 1 },
      {
        name: 'from',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'member', type: 'string', token: 'FROMMEMBER' },
          {
            name: 'fromlonlat',
            type: 'block',
            token: 'FROMLONLAT',
            arguments: [
              { name: 'longitude', type: 'double' },
              { name: 'latitude', type: 'double' },
            ],
          },
        ],
      },
      {
        name: 'by',
        type: 'oneof',
        arguments: [
          {
            name: 'circle',
            type: 'block',
            arguments: [
              { name: 'radius', type: 'double', token: 'BYRADIUS' },
              { name: 'unit', type: 'oneof', arguments: units },
            ],
          },
          {
            name: 'box',
            type: 'block',
            arguments: [
              { name: 'width', type: 'double', token: 'BYBOX' },
              { name: 'height', type: 'double' },
              { name: 'unit', type: 'oneof', arguments: units },
            ],
          },
          polygon,
        ],
      },
      {
        name: 'order',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'asc', type: 'pure-token', token: 'ASC' },
          { name: 'desc', type: 'pure-token', token: 'DESC' },
        ],
      },
      {
        name: 'count-block',
        type: 'block',
        optional: true,
        arguments: [
          { name: 'count', type: 'integer', token: 'COUNT' },
          { name: 'any', type: 'pure-token', token: 'ANY', optional: true },
        ],
      },
      { name: 'storedist', type: 'pure-token', token: 'STOREDIST', optional: true },
    ],
  },
};
