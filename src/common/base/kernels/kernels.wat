;; Inner loops that need 64-bit integers or SIMD; see kernels.ts. Memory layout:
;;
;;   0        CRC-64: 16 tables of 256 entries; table k has the effect of a byte and k zero bytes
;;   32768    the state: a CRC, XXH3's accumulators or result, or four histograms
;;   33792    XXH3's secret, which stays between calls
;;   47104    the window: 16 KiB of a result, or the registers of a HyperLogLog
;;   65536    the input
;;
;; Every range from $at to $end is a positive multiple of the loop's step.
(module
  (memory (export "memory") 2 2)

  (macro advance (%at %step) (local.tee %at (i32.add (local.get %at) (i32.const %step))))
  (macro repeat (%label %at %step %end) (br_if %label (i32.lt_u (advance %at %step) %end)))
  (macro lanes (%value) (v128.const i32x4 %value %value %value %value))

  (macro entry (%table %half %shift)
    (i64.load offset=%table
      (i32.shl (i32.and (i32.shr_u (local.get %half) (i32.const %shift)) (i32.const 255)) (i32.const 3))))

  ;; The effect of four bytes, the last of which uses the table at %table.
  (macro four (%table %half)
    (i64.xor
      (i64.xor (entry %table+6144 %half 0) (entry %table+4096 %half 8))
      (i64.xor (entry %table+2048 %half 16) (entry %table %half 24))))

  ;; Derives the other tables from the first.
  (func (export "prepareCrc") (local $at i32) (local $low i32)
    (loop $next
      (local.set $low (i32.load (local.get $at)))
      (i64.store offset=2048 (local.get $at)
        (i64.xor (i64.shr_u (i64.load (local.get $at)) (i64.const 8)) (entry 0 $low 0)))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 8))) (i32.const 30720)))))

  (func $crcByTable (param $at i32) (param $end i32)
    (local $crc i64) (local $a i32) (local $b i32) (local $c i32) (local $d i32)
    (local.set $crc (i64.load (i32.const 32768)))
    (loop $next
      (local.set $crc (i64.xor (local.get $crc) (i64.load (local.get $at))))
      (local.set $a (i32.wrap_i64 (local.get $crc)))
      (local.set $b (i32.wrap_i64 (i64.shr_u (local.get $crc) (i64.const 32))))
      (local.set $c (i32.load offset=8 (local.get $at)))
      (local.set $d (i32.load offset=12 (local.get $at)))
      (local.set $crc (i64.xor
        (i64.xor (four 8192 $c) (four 0 $d))
        (i64.xor (four 24576 $a) (four 16384 $b))))
      (repeat $next $at 16 (local.get $end)))
    (i64.store (i32.const 32768) (local.get $crc)))

  ;; Divides the input, in place, by a multiple of the CRC's polynomial that has few terms, all at
  ;; whole bytes. That takes only XORs and leaves 1024 bytes with the same CRC, in the window.
  ;; $at trails the current position by 1024 bytes. With y = x^8, the multiple is y^1024 plus y^n
  ;; for each (back n).
  (macro back (%n) (v128.xor (v128.load offset=%n (local.get $at))))
  (macro reduced ()
    (v128.load offset=1024 (local.get $at))
    (back 75) (back 154) (back 417) (back 423) (back 465)
    (back 476) (back 577) (back 693) (back 714))
  (func (export "crc") (param $at i32) (param $end i32) (local $to i32)
    (if (i32.lt_u (i32.sub (local.get $end) (local.get $at)) (i32.const 2048))
      (then (return (call $crcByTable (local.get $at) (local.get $end)))))
    (i64.store (local.get $at) (i64.xor (i64.load (local.get $at)) (i64.load (i32.const 32768))))
    (i64.store (i32.const 32768) (i64.const 0))
    (memory.fill (advance $at -1024) (i32.const 0) (i32.const 1024))
    (drop (advance $end -2048))
    (loop $quotient
      (v128.store offset=1024 (local.get $at) (reduced))
      (repeat $quotient $at 16 (local.get $end)))
    (loop $remainder
      (v128.store offset=49152 (local.get $to) (reduced))
      (v128.store offset=1024 (local.get $at) (lanes 0))
      (drop (advance $at 16))
      (repeat $remainder $to 16 (i32.const 1024)))
    (call $crcByTable (i32.const 49152) (i32.const 50176)))

  ;; Decompresses LZF (lzf.ts) from the second half of the input into the first. Literals and copies
  ;; alternate unpredictably, so both take the same path, which moves 32 bytes. Up to 300 bytes after
  ;; either range may be accessed.
  (macro bits (%shift %mask) (i32.and (i32.shr_u (local.get $word) (i32.const %shift)) (i32.const %mask)))
  (func (export "decompress") (param $end i32) (param $outEnd i32) (result i32)
    (local $at i32) (local $out i32) (local $word i32) (local $control i32) (local $from i32)
    (local $length i32) (local $isLong i32) (local $i i32) (local $high v128)
    (local.set $at (i32.const 98304))
    (local.set $out (i32.const 65536))
    (drop (advance $end 98304))
    (drop (advance $outEnd 65536))
    (macro ifLiteral (%then %else) (select %then %else (i32.lt_u (local.get $control) (i32.const 32))))
    (macro distance () (i32.sub (local.get $out) (local.get $from)))
    (macro copyBy (%step %load %store)
      (loop $copy
        (%store (i32.add (local.get $out) (local.get $i)) (%load (i32.add (local.get $from) (local.get $i))))
        (repeat $copy $i %step (local.get $length))))
    (loop $next
      (local.set $word (i32.load (local.get $at)))
      (local.set $control (i32.load8_u (local.get $at)))
      (local.set $isLong (i32.shr_u (i32.add (local.get $control) (i32.const 32)) (i32.const 8)))
      (local.set $length (ifLiteral
        (i32.add (local.get $control) (i32.const 1))
        (i32.add (i32.add (bits 5 7) (i32.const 2)) (i32.mul (bits 8 255) (local.get $isLong)))))
      (local.set $from (ifLiteral
        (i32.add (local.get $at) (i32.const 1))
        (i32.sub (i32.sub (local.get $out) (i32.const 1)) (i32.or
          (i32.shl (bits 0 31) (i32.const 8))
          (select (bits 16 255) (bits 8 255) (local.get $isLong))))))
      (local.set $at (i32.add (i32.add (local.get $at) (i32.const 2))
        (ifLiteral (local.get $control) (local.get $isLong))))
      (if (i32.lt_u (local.get $from) (i32.const 65536)) (then (return (i32.const 0))))
      (block $copied
        (block $slow
          (br_if $slow (i32.gt_u (local.get $length) (i32.const 32)))
          (br_if $slow (i32.gt_u (local.get $length) (distance)))
          (local.set $high (v128.load offset=16 (local.get $from)))
          (v128.store (local.get $out) (v128.load (local.get $from)))
          (v128.store offset=16 (local.get $out) (local.get $high))
          (br $copied))
        (local.set $i (i32.const 0))
        (if (i32.lt_u (distance) (i32.const 16))
          (then (copyBy 1 i32.load8_u i32.store8))
          (else (copyBy 16 v128.load v128.store))))
      (local.set $out (i32.add (local.get $out) (local.get $length)))
      (if (i32.lt_u (local.get $at) (local.get $end))
        (then (br_if $next (i32.lt_u (local.get $out) (local.get $outEnd))))))
    (i32.and (i32.eq (local.get $at) (local.get $end)) (i32.eq (local.get $out) (local.get $outEnd))))

  (macro ones (%offset) (i64.popcnt (i64.load offset=%offset (local.get $at))))
  (func (export "countOnes") (param $at i32) (param $end i32) (result i32) (local $sum i64)
    (loop $next
      (local.set $sum (i64.add (local.get $sum) (i64.add
        (i64.add (i64.add (ones 0) (ones 8)) (i64.add (ones 16) (ones 24)))
        (i64.add (i64.add (ones 32) (ones 40)) (i64.add (ones 48) (ones 56))))))
      (repeat $next $at 64 (local.get $end)))
    (i32.wrap_i64 (local.get $sum)))

  (macro combine (%operation %offset)
    (v128.store offset=47104+%offset (local.get $at)
      (%operation (v128.load offset=47104+%offset (local.get $at)) (v128.load offset=65536+%offset (local.get $at)))))
  (macro bitwise (%name %operation)
    (func (export %name) (param $end i32) (local $at i32)
      (loop $next
        (combine %operation 0) (combine %operation 16) (combine %operation 32) (combine %operation 48)
        (repeat $next $at 64 (local.get $end)))))
  (bitwise "and" v128.and)
  (bitwise "or" v128.or)
  (bitwise "xor" v128.xor)

  ;; Twelve bytes hold 16 registers. Each lane of $v has four of them.
  (macro field (%shift %bits %mask) (v128.and (%shift (local.get $v) (i32.const %bits)) (lanes %mask)))
  (func (export "mergeRegisters") (param $from i32) (local $at i32) (local $v v128)
    (loop $next
      (local.set $v (i8x16.swizzle (v128.load (local.get $from))
        (v128.const i8x16 0 1 2 -1 3 4 5 -1 6 7 8 -1 9 10 11 -1)))
      (v128.store offset=47104 (local.get $at) (i8x16.max_u (v128.load offset=47104 (local.get $at))
        (v128.or
          (v128.or (field i32x4.shl 0 0x3f) (field i32x4.shl 2 0x3f00))
          (v128.or (field i32x4.shl 4 0x3f0000) (field i32x4.shl 6 0x3f000000)))))
      (drop (advance $from 12))
      (repeat $next $at 16 (i32.const 16384))))

  (func (export "packRegisters") (local $to i32) (local $at i32) (local $v v128)
    (loop $next
      (local.set $v (v128.load offset=47104 (local.get $at)))
      (v128.store offset=65536 (local.get $to) (i8x16.swizzle
        (v128.or
          (v128.or (field i32x4.shr_u 0 0x3f) (field i32x4.shr_u 2 0xfc0))
          (v128.or (field i32x4.shr_u 4 0x3f000) (field i32x4.shr_u 6 0xfc0000)))
        (v128.const i8x16 0 1 2 4 5 6 8 9 10 12 13 14 -1 -1 -1 -1)))
      (drop (advance $to 12))
      (repeat $next $at 16 (i32.const 16384))))

  ;; Neighboring registers are often equal. With one histogram, each would wait for the last store.
  (macro tally (%offset %table)
    (local.set $cell (i32.shl (i32.load8_u offset=47104+%offset (local.get $at)) (i32.const 2)))
    (i32.store offset=32768+%table (local.get $cell)
      (i32.add (i32.load offset=32768+%table (local.get $cell)) (i32.const 1))))
  (func (export "countRegisters") (local $at i32) (local $cell i32)
    (loop $next
      (tally 0 0) (tally 1 256) (tally 2 512) (tally 3 768)
      (tally 4 0) (tally 5 256) (tally 6 512) (tally 7 768)
      (repeat $next $at 8 (i32.const 16384))))

  ;; `addStripe` and `scramble` of xxh3.ts, on two accumulators.
  (macro stripe (%sums %offset)
    (local.set $v (v128.load offset=%offset (local.get $at)))
    (local.set $key (v128.xor (local.get $v) (v128.load offset=33792+%offset (local.get $secret))))
    (local.set %sums (i64x2.add (local.get %sums) (i64x2.add
      (i8x16.shuffle 8 9 10 11 12 13 14 15 0 1 2 3 4 5 6 7 (local.get $v) (local.get $v))
      (i64x2.extmul_low_i32x4_u
        (i8x16.shuffle 0 1 2 3 8 9 10 11 0 1 2 3 8 9 10 11 (local.get $key) (local.get $key))
        (i8x16.shuffle 4 5 6 7 12 13 14 15 4 5 6 7 12 13 14 15 (local.get $key) (local.get $key)))))))
  (macro scramble (%sums %offset)
    (local.set %sums (i64x2.mul (v128.const i64x2 0x9e3779b1 0x9e3779b1) (v128.xor
      (v128.xor (local.get %sums) (i64x2.shr_u (local.get %sums) (i32.const 47)))
      (v128.load offset=33920+%offset (i32.const 0))))))
  (macro restore (%sums %offset) (local.set %sums (v128.load offset=%offset (i32.const 32768))))
  (macro save (%sums %offset) (v128.store offset=%offset (i32.const 32768) (local.get %sums)))
  (func (export "xxh3") (param $at i32) (param $end i32)
    (local $secret i32) (local $v v128) (local $key v128)
    (local $a v128) (local $b v128) (local $c v128) (local $d v128)
    (restore $a 0) (restore $b 16) (restore $c 32) (restore $d 48)
    (loop $next
      (stripe $a 0) (stripe $b 16) (stripe $c 32) (stripe $d 48)
      (if (i32.eq (advance $secret 8) (i32.const 128))
        (then
          (scramble $a 0) (scramble $b 16) (scramble $c 32) (scramble $d 48)
          (local.set $secret (i32.const 0))))
      (repeat $next $at 64 (local.get $end)))
    (save $a 0) (save $b 16) (save $c 32) (save $d 48))

  ;; `xxh128` of xxh3.ts: `shortHash128` for 9 to 16 bytes, and `mixedHash128` for 17 to 128.
  (macro word (%at %offset) (i64.load offset=65536+%offset %at))
  (macro secret (%at %offset) (i64.load offset=33792+%offset %at))
  (macro lower (%x) (i64.and %x (i64.const 0xffffffff)))
  (macro upper (%x) (i64.shr_u %x (i64.const 32)))
  (macro prime1 () (i64.const 0x9e3779b185ebca87))
  (macro prime2 () (i64.const 0xc2b2ae3d27d4eb4f))
  (macro part (%ofA %ofB) (i64.mul (%ofA (local.get $a)) (%ofB (local.get $b))))
  (func $productHigh (param $a i64) (param $b i64) (result i64) (local $middle i64)
    (local.set $middle (i64.add (part upper lower) (upper (part lower lower))))
    (i64.add (i64.add (part upper upper) (upper (local.get $middle)))
      (upper (i64.add (part lower upper) (lower (local.get $middle))))))
  (func $avalanche (param $x i64) (result i64)
    (local.set $x (i64.mul (i64.const 0x165667919e3779f9)
      (i64.xor (local.get $x) (i64.shr_u (local.get $x) (i64.const 37)))))
    (i64.xor (local.get $x) (upper (local.get $x))))
  (macro result128 (%low %high) (i64.store (i32.const 32768) %low) (i64.store (i32.const 32776) %high))

  (func (export "shortHash128") (param $length i32) (local $a i64) (local $b i64)
    (macro keyed (%x %at) (i64.xor %x (i64.xor (secret (i32.const %at) 0) (secret (i32.const %at) 8))))
    (local.set $b (word (local.get $length) -8))
    (local.set $a (keyed (i64.xor (word (i32.const 0) 0) (local.get $b)) 32))
    (local.set $b (keyed (local.get $b) 48))
    (local.set $b (i64.add (call $productHigh (local.get $a) (prime1))
      (i64.add (local.get $b) (i64.mul (lower (local.get $b)) (i64.const 0x85ebca76)))))
    (local.set $a (i64.xor
      (i64.add (i64.mul (local.get $a) (prime1)) (i64.shl (i64.extend_i32_u (advance $length -1)) (i64.const 54)))
      (i64x2.extract_lane 0 (i8x16.swizzle (i64x2.splat (local.get $b)) (v128.const i64x2 0x0001020304050607 0)))))
    (result128
      (call $avalanche (i64.mul (local.get $a) (prime2)))
      (call $avalanche (i64.add (call $productHigh (local.get $a) (prime2)) (i64.mul (local.get $b) (prime2))))))

  (func (export "mixedHash128") (param $length i32)
    (local $one i32) (local $other i32) (local $a i64) (local $b i64) (local $low i64) (local $high i64)
    (macro mix (%sum %own %other %offset)
      (local.set $a (i64.xor (word (local.get %own) 0) (secret (i32.shl (local.get $one) (i32.const 1)) %offset)))
      (local.set $b (i64.xor (word (local.get %own) 8) (secret (i32.shl (local.get $one) (i32.const 1)) %offset+8)))
      (local.set %sum (i64.xor (i64.add (word (local.get %other) 0) (word (local.get %other) 8))
        (i64.add (local.get %sum)
          (i64.xor (i64.mul (local.get $a) (local.get $b)) (call $productHigh (local.get $a) (local.get $b)))))))
    (local.set $low (i64.mul (i64.extend_i32_u (local.get $length)) (prime1)))
    (local.set $one (i32.shl (i32.shr_u (i32.sub (local.get $length) (i32.const 1)) (i32.const 5)) (i32.const 4)))
    (loop $next
      (local.set $other (i32.sub (i32.sub (local.get $length) (local.get $one)) (i32.const 16)))
      (mix $low $one $other 0)
      (mix $high $other $one 16)
      (br_if $next (i32.ge_s (advance $one -16) (i32.const 0))))
    (result128
      (call $avalanche (i64.add (local.get $low) (local.get $high)))
      (i64.sub (i64.const 0) (call $avalanche (i64.add
        (i64.add (i64.mul (local.get $low) (prime1)) (i64.mul (local.get $high) (i64.const 0x85ebca77c2b2ae63)))
        (i64.mul (i64.extend_i32_u (local.get $length)) (prime2))))))))
