/* crc32c.c - CRC-32C, in portable C and with x86-64 or arm64 instructions. */
#include "util/base/crc32c.h"

#if defined(__x86_64__)
#include <immintrin.h>
#define HAVE_FAST 1
#elif defined(__aarch64__) && __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
#include <arm_acle.h>
#include <arm_neon.h>
#include <sys/auxv.h>
#define HAVE_FAST 1
#endif

#include "util/base/bytes.h"

/* The polynomial is bit-reflected, like the checksum: bit 31 represents x^0,
 * and division by x is a left shift. */
static const uint32_t table[256] = {
	0x00000000u, 0xf26b8303u, 0xe13b70f7u, 0x1350f3f4u, 0xc79a971fu,
	0x35f1141cu, 0x26a1e7e8u, 0xd4ca64ebu, 0x8ad958cfu, 0x78b2dbccu,
	0x6be22838u, 0x9989ab3bu, 0x4d43cfd0u, 0xbf284cd3u, 0xac78bf27u,
	0x5e133c24u, 0x105ec76fu, 0xe235446cu, 0xf165b798u, 0x030e349bu,
	0xd7c45070u, 0x25afd373u, 0x36ff2087u, 0xc494a384u, 0x9a879fa0u,
	0x68ec1ca3u, 0x7bbcef57u, 0x89d76c54u, 0x5d1d08bfu, 0xaf768bbcu,
	0xbc267848u, 0x4e4dfb4bu, 0x20bd8edeu, 0xd2d60dddu, 0xc186fe29u,
	0x33ed7d2au, 0xe72719c1u, 0x154c9ac2u, 0x061c6936u, 0xf477ea35u,
	0xaa64d611u, 0x580f5512u, 0x4b5fa6e6u, 0xb93425e5u, 0x6dfe410eu,
	0x9f95c20du, 0x8cc531f9u, 0x7eaeb2fau, 0x30e349b1u, 0xc288cab2u,
	0xd1d83946u, 0x23b3ba45u, 0xf779deaeu, 0x05125dadu, 0x1642ae59u,
	0xe4292d5au, 0xba3a117eu, 0x4851927du, 0x5b016189u, 0xa96ae28au,
	0x7da08661u, 0x8fcb0562u, 0x9c9bf696u, 0x6ef07595u, 0x417b1dbcu,
	0xb3109ebfu, 0xa0406d4bu, 0x522bee48u, 0x86e18aa3u, 0x748a09a0u,
	0x67dafa54u, 0x95b17957u, 0xcba24573u, 0x39c9c670u, 0x2a993584u,
	0xd8f2b687u, 0x0c38d26cu, 0xfe53516fu, 0xed03a29bu, 0x1f682198u,
	0x5125dad3u, 0xa34e59d0u, 0xb01eaa24u, 0x42752927u, 0x96bf4dccu,
	0x64d4cecfu, 0x77843d3bu, 0x85efbe38u, 0xdbfc821cu, 0x2997011fu,
	0x3ac7f2ebu, 0xc8ac71e8u, 0x1c661503u, 0xee0d9600u, 0xfd5d65f4u,
	0x0f36e6f7u, 0x61c69362u, 0x93ad1061u, 0x80fde395u, 0x72966096u,
	0xa65c047du, 0x5437877eu, 0x4767748au, 0xb50cf789u, 0xeb1fcbadu,
	0x197448aeu, 0x0a24bb5au, 0xf84f3859u, 0x2c855cb2u, 0xdeeedfb1u,
	0xcdbe2c45u, 0x3fd5af46u, 0x7198540du, 0x83f3d70eu, 0x90a324fau,
	0x62c8a7f9u, 0xb602c312u, 0x44694011u, 0x5739b3e5u, 0xa55230e6u,
	0xfb410cc2u, 0x092a8fc1u, 0x1a7a7c35u, 0xe811ff36u, 0x3cdb9bddu,
	0xceb018deu, 0xdde0eb2au, 0x2f8b6829u, 0x82f63b78u, 0x709db87bu,
	0x63cd4b8fu, 0x91a6c88cu, 0x456cac67u, 0xb7072f64u, 0xa457dc90u,
	0x563c5f93u, 0x082f63b7u, 0xfa44e0b4u, 0xe9141340u, 0x1b7f9043u,
	0xcfb5f4a8u, 0x3dde77abu, 0x2e8e845fu, 0xdce5075cu, 0x92a8fc17u,
	0x60c37f14u, 0x73938ce0u, 0x81f80fe3u, 0x55326b08u, 0xa759e80bu,
	0xb4091bffu, 0x466298fcu, 0x1871a4d8u, 0xea1a27dbu, 0xf94ad42fu,
	0x0b21572cu, 0xdfeb33c7u, 0x2d80b0c4u, 0x3ed04330u, 0xccbbc033u,
	0xa24bb5a6u, 0x502036a5u, 0x4370c551u, 0xb11b4652u, 0x65d122b9u,
	0x97baa1bau, 0x84ea524eu, 0x7681d14du, 0x2892ed69u, 0xdaf96e6au,
	0xc9a99d9eu, 0x3bc21e9du, 0xef087a76u, 0x1d63f975u, 0x0e330a81u,
	0xfc588982u, 0xb21572c9u, 0x407ef1cau, 0x532e023eu, 0xa145813du,
	0x758fe5d6u, 0x87e466d5u, 0x94b49521u, 0x66df1622u, 0x38cc2a06u,
	0xcaa7a905u, 0xd9f75af1u, 0x2b9cd9f2u, 0xff56bd19u, 0x0d3d3e1au,
	0x1e6dcdeeu, 0xec064eedu, 0xc38d26c4u, 0x31e6a5c7u, 0x22b65633u,
	0xd0ddd530u, 0x0417b1dbu, 0xf67c32d8u, 0xe52cc12cu, 0x1747422fu,
	0x49547e0bu, 0xbb3ffd08u, 0xa86f0efcu, 0x5a048dffu, 0x8ecee914u,
	0x7ca56a17u, 0x6ff599e3u, 0x9d9e1ae0u, 0xd3d3e1abu, 0x21b862a8u,
	0x32e8915cu, 0xc083125fu, 0x144976b4u, 0xe622f5b7u, 0xf5720643u,
	0x07198540u, 0x590ab964u, 0xab613a67u, 0xb831c993u, 0x4a5a4a90u,
	0x9e902e7bu, 0x6cfbad78u, 0x7fab5e8cu, 0x8dc0dd8fu, 0xe330a81au,
	0x115b2b19u, 0x020bd8edu, 0xf0605beeu, 0x24aa3f05u, 0xd6c1bc06u,
	0xc5914ff2u, 0x37faccf1u, 0x69e9f0d5u, 0x9b8273d6u, 0x88d28022u,
	0x7ab90321u, 0xae7367cau, 0x5c18e4c9u, 0x4f48173du, 0xbd23943eu,
	0xf36e6f75u, 0x0105ec76u, 0x12551f82u, 0xe03e9c81u, 0x34f4f86au,
	0xc69f7b69u, 0xd5cf889du, 0x27a40b9eu, 0x79b737bau, 0x8bdcb4b9u,
	0x988c474du, 0x6ae7c44eu, 0xbe2da0a5u, 0x4c4623a6u, 0x5f16d052u,
	0xad7d5351u,
};

/* x^(8 * 2^k): the factor by which 2^k appended zero bytes multiply a CRC. */
static const uint32_t zeros[40] = {
	0x00800000u, 0x00008000u, 0x82f63b78u, 0x6ea2d55cu, 0x18b8ea18u,
	0x510ac59au, 0xb82be955u, 0xb8fdb1e7u, 0x88e56f72u, 0x74c360a4u,
	0xe4172b16u, 0x0d65762au, 0x35d73a62u, 0x28461564u, 0xbf455269u,
	0xe2ea32dcu, 0xfe7740e6u, 0xf946610bu, 0x3c204f8fu, 0x538586e3u,
	0x59726915u, 0x734d5309u, 0xbc1ac763u, 0x7d0722ccu, 0xd289cabeu,
	0xe94ca9bcu, 0x05b74f3fu, 0xa51e1f42u, 0x40000000u, 0x20000000u,
	0x08000000u, 0x00800000u, 0x00008000u, 0x82f63b78u, 0x6ea2d55cu,
	0x18b8ea18u, 0x510ac59au, 0xb82be955u, 0xb8fdb1e7u, 0x88e56f72u,
};

static uint32_t update_portable(uint32_t crc, const unsigned char *p,
                                size_t len)
{
	while (len-- > 0)
		crc = (crc >> 8) ^ table[(crc ^ *p++) & 0xff];
	return crc;
}

/* a * b modulo the polynomial. */
static uint32_t multiply(uint32_t a, uint32_t b)
{
	uint32_t product = 0;

	for (uint32_t bit = UINT32_C(1) << 31; bit != 0; bit >>= 1) {
		if ((b & bit) != 0)
			product ^= a;
		a = (a >> 1) ^ (0x82f63b78u & (0u - (a & 1u)));
	}
	return product;
}

static uint32_t shift_portable(uint32_t crc, uint64_t len)
{
	for (unsigned k = 0; len != 0; k++, len >>= 1)
		if ((len & 1) != 0)
			crc = multiply(crc, zeros[k]);
	return crc;
}

#if defined(HAVE_FAST)
/* x^(8 * 2^k - 33): like `zeros`, but compensating for the factor x^33 that
 * results from the carry-less product of two reflected words and its reduction
 * by the crc32 instruction (Gopal et al., "Fast CRC Computation Using
 * PCLMULQDQ", Intel 2009). */
static const uint32_t folds[40] = {
	0xbf818109u, 0x780d5a4du, 0x05ec76f1u, 0x00000001u, 0x493c7d27u,
	0xba4fc28eu, 0x9e4addf8u, 0x0d3b6092u, 0xb9e02b86u, 0xdd7e3b0cu,
	0x170076fau, 0xa51b6135u, 0x82f89c77u, 0x54a86326u, 0x1dc403ccu,
	0x5ae703abu, 0xc5013a36u, 0xac2ac6ddu, 0x9b4615a9u, 0x688d1c61u,
	0xf6af14e6u, 0xb6ffe386u, 0xb717425bu, 0x478b0d30u, 0x54cc62e5u,
	0x7b2102eeu, 0x8a99adefu, 0xa7568c8fu, 0xd610d67eu, 0x6b086b3fu,
	0xd94f3c0bu, 0xbf818109u, 0x780d5a4du, 0x05ec76f1u, 0x00000001u,
	0x493c7d27u, 0xba4fc28eu, 0x9e4addf8u, 0x0d3b6092u, 0xb9e02b86u,
};

/* Each architecture provides the CRC steps for one byte and for eight, a
 * carry-less multiplication, and the run-time check for them. */
#if defined(__x86_64__)
#define FAST __attribute__((target("sse4.2,pclmul")))
#define step8 _mm_crc32_u8
#define step64 _mm_crc32_u64

FAST static unsigned long long carryless(uint32_t a, uint32_t b)
{
	return (unsigned long long)_mm_cvtsi128_si64(
		_mm_clmulepi64_si128(_mm_cvtsi64_si128((long long)a),
		                     _mm_cvtsi64_si128((long long)b), 0));
}

static int fast(void)
{
	return __builtin_cpu_supports("sse4.2") &&
	       __builtin_cpu_supports("pclmul");
}
#else
#define FAST __attribute__((target("+crc+crypto")))
#define step8 __crc32cb
#define step64(crc, bytes) __crc32cd((uint32_t)(crc), bytes)

FAST static unsigned long long carryless(uint32_t a, uint32_t b)
{
	return (unsigned long long)vmull_p64(a, b);
}

static int fast(void)
{
	const unsigned long needed = HWCAP_CRC32 | HWCAP_PMULL;

	return (getauxval(AT_HWCAP) & needed) == needed;
}
#endif

enum { LANE_LOG2_MIN = 6, LANE_LOG2_MAX = 10 };

FAST static uint32_t fold(uint32_t crc, unsigned k)
{
	return (uint32_t)step64(0, carryless(crc, folds[k]));
}

FAST static uint32_t shift_fast(uint32_t crc, uint64_t len)
{
	for (; len != 0; len &= len - 1)
		crc = fold(crc, (unsigned)__builtin_ctzll(len));
	return crc;
}

/* The crc32 instruction has a latency of three cycles and a throughput of one
 * per cycle, so process three independent lanes. */
FAST static inline uint32_t update_lanes(uint32_t crc, const unsigned char *p,
                                         unsigned lane_log2)
{
	const size_t lane = (size_t)1 << lane_log2;
	unsigned long long a = crc, b = 0, c = 0;

	for (size_t i = 0; i < lane; i += 8) {
		a = step64(a, bytes_le64(p + i));
		b = step64(b, bytes_le64(p + lane + i));
		c = step64(c, bytes_le64(p + 2 * lane + i));
	}
	b ^= fold((uint32_t)a, lane_log2);
	return (uint32_t)c ^ fold((uint32_t)b, lane_log2);
}

FAST static uint32_t update_fast(uint32_t crc, const unsigned char *p,
                                 size_t len)
{
	unsigned long long a;

	for (unsigned k = LANE_LOG2_MAX; k >= LANE_LOG2_MIN; k--)
		for (const size_t n = (size_t)3 << k; len >= n; len -= n) {
			crc = update_lanes(crc, p, k);
			p += n;
		}
	a = crc;
	for (; len >= 8; p += 8, len -= 8)
		a = step64(a, bytes_le64(p));
	for (; len > 0; p++, len--)
		a = step8((uint32_t)a, *p);
	return (uint32_t)a;
}
#endif

uint32_t crc32c_update(uint32_t crc, const void *data, size_t len)
{
#if defined(HAVE_FAST)
	if (fast())
		return ~update_fast(~crc, data, len);
#endif
	return ~update_portable(~crc, data, len);
}

uint32_t crc32c_combine(uint32_t crc_a, uint32_t crc_b, uint64_t len_b)
{
	/* `len_b` never reaches 2^40, which is the limit of the `zeros`
	 * table. */
#if defined(HAVE_FAST)
	if (fast())
		return shift_fast(crc_a, len_b) ^ crc_b;
#endif
	return shift_portable(crc_a, len_b) ^ crc_b;
}
