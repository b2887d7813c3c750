;; Writes listpack entries as bulk strings, for entry-bulks.ts. A run is one call of the exported
;; function "run" or "pairs". Memory layout:
;;
;;   0        the header "$<length>\r\n" for each length up to 4095, in 8 bytes each; the last of
;;            the 8 bytes holds the header's size
;;   32768    where the last run stopped: the first unwritten entry, the end of the output and, for
;;            pairs, the first unwritten entry of the second listpack
;;   65536    64 KiB of listpack input, plus padding because it is read in 16-byte blocks
;;   139264   64 KiB of output, plus padding for the same reason
;;
;; See docs/formats/listpack.md for the entry encodings. A string of 4096 bytes or more ends a run.
(module
  (memory (export "memory") 4 4)

  ;; Builds "$<length>\r\n" from its last byte to its first.
  (func $header (param $length i32) (result i64)
    (local $bytes i64) (local $count i64)
    (local.set $bytes (i64.const 0x0a0d))
    (local.set $count (i64.const 3))
    (loop $digit
      (local.set $bytes (i64.or
        (i64.shl (local.get $bytes) (i64.const 8))
        (i64.extend_i32_u (i32.add (i32.const 48) (i32.rem_u (local.get $length) (i32.const 10))))))
      (local.set $count (i64.add (local.get $count) (i64.const 1)))
      (br_if $digit (local.tee $length (i32.div_u (local.get $length) (i32.const 10)))))
    (i64.or
      (i64.or (i64.shl (local.get $bytes) (i64.const 8)) (i64.const 36))
      (i64.shl (local.get $count) (i64.const 56))))

  (func $fill
    (local $length i32)
    (loop $next
      (i64.store (i32.shl (local.get $length) (i32.const 3)) (call $header (local.get $length)))
      (local.set $length (i32.add (local.get $length) (i32.const 1)))
      (br_if $next (i32.lt_u (local.get $length) (i32.const 4096)))))
  (start $fill)

  ;; Returns the encoded size of an integer with this first byte, including that byte.
  (func $integerBytes (param $head i32) (result i32)
    (if (i32.lt_u (local.get $head) (i32.const 0x80)) (then (return (i32.const 1))))
    (if (i32.lt_u (local.get $head) (i32.const 0xe0)) (then (return (i32.const 2))))
    (if (i32.eq (local.get $head) (i32.const 0xf4)) (then (return (i32.const 9))))
    (i32.sub (local.get $head) (i32.const 0xee)))

  ;; Decodes the integer entry at $from, whose first byte is $head.
  (func $integer (param $from i32) (param $head i32) (result i64)
    (if (i32.lt_u (local.get $head) (i32.const 0x80))
      (then (return (i64.extend_i32_u (local.get $head)))))
    (if (i32.lt_u (local.get $head) (i32.const 0xe0))
      (then (return (i64.extend_i32_s (i32.shr_s
        (i32.or
          (i32.shl (local.get $head) (i32.const 27))
          (i32.shl (i32.load8_u offset=1 (local.get $from)) (i32.const 19)))
        (i32.const 19))))))
    (if (i32.eq (local.get $head) (i32.const 0xf1))
      (then (return (i64.load16_s offset=1 (local.get $from)))))
    (if (i32.eq (local.get $head) (i32.const 0xf2))
      (then (return (i64.extend_i32_s
        (i32.shr_s (i32.load (local.get $from)) (i32.const 8))))))
    (if (i32.eq (local.get $head) (i32.const 0xf3))
      (then (return (i64.load32_s offset=1 (local.get $from)))))
    (i64.load offset=1 (local.get $from)))

  ;; Writes the number as a bulk string and returns the end offset.
  (func $writeInteger (param $value i64) (param $to i32) (result i32)
    (local $length i32) (local $bound i64) (local $header i64) (local $end i32) (local $at i32)
    (local $isNegative i32)
    (local.set $isNegative (i64.lt_s (local.get $value) (i64.const 0)))
    (if (local.get $isNegative)
      (then (local.set $value (i64.sub (i64.const 0) (local.get $value)))))
    (local.set $length (i32.add (local.get $isNegative) (i32.const 1)))
    (local.set $bound (i64.const 10))
    (block $found
      (loop $longer
        (br_if $found (i64.lt_u (local.get $value) (local.get $bound)))
        (local.set $length (i32.add (local.get $length) (i32.const 1)))
        (local.set $bound (i64.mul (local.get $bound) (i64.const 10)))
        (br $longer)))
    (local.set $header (i64.load (i32.shl (local.get $length) (i32.const 3))))
    (i64.store (local.get $to) (local.get $header))
    (local.set $to (i32.add (local.get $to)
      (i32.wrap_i64 (i64.shr_u (local.get $header) (i64.const 56)))))
    (local.set $end (i32.add (local.get $to) (local.get $length)))
    (local.set $at (local.get $end))
    (loop $digit
      (local.set $at (i32.sub (local.get $at) (i32.const 1)))
      (i32.store8 (local.get $at) (i32.add (i32.const 48)
        (i32.wrap_i64 (i64.rem_u (local.get $value) (i64.const 10)))))
      (br_if $digit (i64.ne (i64.const 0)
        (local.tee $value (i64.div_u (local.get $value) (i64.const 10))))))
    (if (local.get $isNegative) (then (i32.store8 (local.get $to) (i32.const 45))))
    (i32.store16 (local.get $end) (i32.const 0x0a0d))
    (i32.add (local.get $end) (i32.const 2)))

  ;; Reads up to $most entries between $from and $fromEnd, and writes them as bulk strings at $to.
  ;; It may write up to 15 bytes past $toEnd. Returns the number of entries written.
  (func $run (export "run")
    (param $from i32) (param $fromEnd i32) (param $most i32) (param $to i32) (param $toEnd i32)
    (result i32)
    (local $left i32) (local $head i32) (local $length i32) (local $start i32) (local $end i32)
    (local $header i64) (local $i i32)
    (local.set $left (local.get $most))
    (block $done
      (loop $next
        (br_if $done (i32.eqz (local.get $left)))
        (br_if $done (i32.ge_u (local.get $from) (local.get $fromEnd)))
        (local.set $head (i32.load8_u (local.get $from)))
        (block $written
          (block $string
            ;; 10xxxxxx: a string of up to 63 bytes; 1110xxxx: of up to 4095.
            (if (i32.eq (i32.and (local.get $head) (i32.const 0xc0)) (i32.const 0x80))
              (then
                (local.set $length (i32.and (local.get $head) (i32.const 0x3f)))
                (local.set $start (i32.add (local.get $from) (i32.const 1)))
                (br $string)))
            (if (i32.eq (i32.and (local.get $head) (i32.const 0xf0)) (i32.const 0xe0))
              (then
                (local.set $length (i32.or
                  (i32.shl (i32.and (local.get $head) (i32.const 0x0f)) (i32.const 8))
                  (i32.load8_u offset=1 (local.get $from))))
                (local.set $start (i32.add (local.get $from) (i32.const 2)))
                (br $string)))
            ;; A longer string, or the end of the listpack.
            (br_if $done (i32.eq (local.get $head) (i32.const 0xf0)))
            (br_if $done (i32.gt_u (local.get $head) (i32.const 0xf4)))
            ;; An integer takes 1, 2, 3, 4, 5 or 9 bytes, and at most 27 as a bulk string.
            (local.set $end (i32.add (local.get $from) (call $integerBytes (local.get $head))))
            (br_if $done (i32.gt_u (local.get $end) (local.get $fromEnd)))
            (br_if $done (i32.gt_u (i32.add (local.get $to) (i32.const 27)) (local.get $toEnd)))
            (local.set $to (call $writeInteger
              (call $integer (local.get $from) (local.get $head)) (local.get $to)))
            (br $written))
          (local.set $end (i32.add (local.get $start) (local.get $length)))
          (br_if $done (i32.gt_u (local.get $end) (local.get $fromEnd)))
          (br_if $done (i32.gt_u (i32.add (local.get $to) (i32.add (local.get $length) (i32.const 9)))
            (local.get $toEnd)))
          (local.set $header (i64.load (i32.shl (local.get $length) (i32.const 3))))
          (i64.store (local.get $to) (local.get $header))
          (local.set $to (i32.add (local.get $to)
            (i32.wrap_i64 (i64.shr_u (local.get $header) (i64.const 56)))))
          (local.set $i (i32.const 0))
          (loop $copy
            (v128.store (i32.add (local.get $to) (local.get $i))
              (v128.load (i32.add (local.get $start) (local.get $i))))
            (local.set $i (i32.add (local.get $i) (i32.const 16)))
            (br_if $copy (i32.lt_u (local.get $i) (local.get $length))))
          (local.set $to (i32.add (local.get $to) (local.get $length)))
          (i32.store16 (local.get $to) (i32.const 0x0a0d))
          (local.set $to (i32.add (local.get $to) (i32.const 2))))
        ;; Skip the entry's trailing length field. It takes one byte if the entry has up to 127
        ;; bytes, and two bytes otherwise.
        (local.set $from (i32.add (local.get $end)
          (select (i32.const 1) (i32.const 2)
            (i32.lt_u (i32.sub (local.get $end) (local.get $from)) (i32.const 128)))))
        (local.set $left (i32.sub (local.get $left) (i32.const 1)))
        (br $next)))
    (i32.store offset=32768 (i32.const 0) (local.get $from))
    (i32.store offset=32772 (i32.const 0) (local.get $to))
    (i32.sub (local.get $most) (local.get $left)))

  ;; Like $run, but writes up to $most pairs of entries. The first entry of a pair is read between
  ;; $first and $firstEnd, and the second between $second and $secondEnd. Returns the number of
  ;; pairs written.
  (func (export "pairs")
    (param $first i32) (param $firstEnd i32) (param $second i32) (param $secondEnd i32)
    (param $most i32) (param $to i32) (param $toEnd i32) (result i32)
    (local $left i32) (local $next i32)
    (local.set $left (local.get $most))
    (block $done
      (loop $pair
        (br_if $done (i32.eqz (local.get $left)))
        (br_if $done (i32.eqz (call $run (local.get $first) (local.get $firstEnd) (i32.const 1)
          (local.get $to) (local.get $toEnd))))
        (local.set $next (i32.load offset=32768 (i32.const 0)))
        (br_if $done (i32.eqz (call $run (local.get $second) (local.get $secondEnd) (i32.const 1)
          (i32.load offset=32772 (i32.const 0)) (local.get $toEnd))))
        (local.set $first (local.get $next))
        (local.set $second (i32.load offset=32768 (i32.const 0)))
        (local.set $to (i32.load offset=32772 (i32.const 0)))
        (local.set $left (i32.sub (local.get $left) (i32.const 1)))
        (br $pair)))
    (i32.store offset=32768 (i32.const 0) (local.get $first))
    (i32.store offset=32772 (i32.const 0) (local.get $to))
    (i32.store offset=32776 (i32.const 0) (local.get $second))
    (i32.sub (local.get $most) (local.get $left))))
